# A node that is down is not an error, because the role must also finish a bootstrap and repair a cluster that is down.
- delegate_to: localhost
  vars: { ansible_become: false }
  check_mode: false
  block:
    - name: List the members
      ansible.builtin.command: kvadm member ls -o json {{ kvd_access }}
      register: kvd_known
      failed_when: false
      changed_when: false

    - name: Authenticate to the node with the admin key
      ansible.builtin.command: kvadm status --endpoints {{ kvd_node.address | quote }} --key-file {{ kvd_key_file | quote }} -o json
      register: kvd_shown
      failed_when: false
      changed_when: false

    - name: Fail if the node belongs to another cluster
      ansible.builtin.fail:
        msg: >-
          {{ inventory_hostname }} has data, but {{ kvd_node.name }} is not a member or rejects {{ kvd_key_file }}.
          Check the inventory and kvd_secrets.
      when: kvd_role == 'stranger' or kvd_shown.stderr is search('"forbidden"')

    # A running node that its peers cannot reach either may need this run to repair it.
    - when: kvd_check_udp | bool and 'running' in kvd_found.stdout_lines and not kvd_shown.stdout
      block:
        - name: Ask the other members about the node
          ansible.builtin.command: kvadm status -o json {{ kvd_access }}
          register: kvd_seen
          failed_when: false
          changed_when: false

        - name: Fail if UDP is blocked
          ansible.builtin.fail: { msg: "{{ kvd_udp_blocked }}" }
          when: >-
            not kvd_seen.stdout or (kvd_seen.stdout | from_json).nodes
            | selectattr('node', 'eq', kvd_node.name) | map(attribute='reached_by', default=[]) is any
