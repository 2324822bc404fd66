# Creates, grows and upgrades a cluster: see "With Ansible" in OPERATIONS.md.
- name: Run kvd
  hosts: kvd
  serial: 1
  become: true
  gather_facts: false
  roles: [kvd]
