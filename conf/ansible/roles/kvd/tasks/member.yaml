# Silence is no refusal, because the role must also finish a founding, and mend a cluster that is down.
- delegate_to: localhost
  become: false
  check_mode: false
  block:
    - name: List the members
      ansible.builtin.command: kvadm member ls -o json {{ kvd_access }}
      register: kvd_known
      failed_when: false
      changed_when: false

    - name: Show the admin's key to the node
      ansible.builtin.command: kvadm status --endpoints {{ kvd_node.address | quote }} --key-file {{ kvd_key_file | quote }} -o json
      register: kvd_shown
      failed_when: false
      changed_when: false

    - name: Refuse the node of another cluster
      ansible.builtin.fail:
        msg: >-
          {{ inventory_hostname }} has data, but {{ kvd_node.name }} is no member, or refuses {{ kvd_key_file }}.
          Check the inventory and kvd_secrets.
      when: kvd_role == 'stranger' or kvd_shown.stderr is search('"forbidden"')
