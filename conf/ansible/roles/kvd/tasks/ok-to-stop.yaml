- name: Wait for the other voters
  ansible.builtin.import_tasks: await.yaml

# With fewer than three voters, no amount of waiting avoids the outage.
- when: kvd_check_stop | bool and kvd_voters | length >= 3
  delegate_to: localhost
  vars:
    ansible_become: false
    kvd_is_old_kvadm: "{{ 'unknown command' in kvd_stoppable.stderr }}"
  check_mode: false
  block:
    - name: Wait until the cluster can serve without the node
      ansible.builtin.command: kvadm ok-to-stop {{ kvd_node.name | quote }} {{ kvd_access }}
      register: kvd_stoppable
      until: kvd_stoppable.rc == 0 or kvd_is_old_kvadm
      retries: "{{ kvd_tries }}"
      failed_when: kvd_stoppable.rc != 0 and not kvd_is_old_kvadm
      changed_when: false

    - name: Warn about an old kvadm
      ansible.builtin.debug:
        msg: The other voters are ready, but their links and disks were not checked. Install kvd 0.9.0 or later on the workstation.
      when: kvd_is_old_kvadm
