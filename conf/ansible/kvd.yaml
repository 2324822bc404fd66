# Bootstraps, scales and upgrades a cluster. See docs/guides/automate.md.
- name: Run kvd
  hosts: kvd
  serial: 1
  become: true
  gather_facts: false
  roles: [kvd]
