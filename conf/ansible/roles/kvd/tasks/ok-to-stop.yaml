- name: Check whether the node is ready
  ansible.builtin.command: kvadm is-ready {{ kvd_node.name | quote }} {{ kvd_access }}
  register: kvd_serving
  failed_when: false
  changed_when: false
  check_mode: false
  delegate_to: localhost
  vars: { ansible_become: false }

# If all nodes have the same fault, such as an unusable certificate, one of them has to be repaired first.
# Only ok-to-stop can tell whether that is safe.
- name: Wait for the other voters
  ansible.builtin.import_tasks: await.yaml
  vars: { kvd_is_repair: "{{ kvd_serving.rc == 1 and (kvd_check_stop | bool or kvd_voters | length < 3) }}" }

# With fewer than three voters, no amount of waiting avoids the outage.
- when: kvd_check_stop | bool and kvd_voters | length >= 3
  delegate_to: localhost
  vars:
    ansible_become: false
    kvd_cannot_reserve: >-
      {{ '"writes_refused":true' in kvd_reserved.stdout }}
  check_mode: false
  block:
    - name: Wait until the cluster can serve without the node
      ansible.builtin.command: kvadm ok-to-stop {{ kvd_node.name | quote }} {{ kvd_access }}
      register: kvd_stoppable
      until: kvd_stoppable.rc == 0
      retries: "{{ kvd_tries }}"
      changed_when: false

    # The retries outlast the reservation of an interrupted run.
    - name: Reserve the stop
      ansible.builtin.command: >-
        kvadm ok-to-stop {{ kvd_node.name | quote }} --reserve {{ kvd_reserve_seconds }}s -o json {{ kvd_access }}
      register: kvd_reserved
      until: kvd_reserved.rc != 1 or kvd_cannot_reserve
      retries: "{{ kvd_tries | int + kvd_reserve_seconds | int // 5 }}"
      failed_when: kvd_reserved.rc != 0 and not kvd_cannot_reserve
      changed_when: false
      when: not ansible_check_mode

    - name: Warn that the stop is not reserved
      ansible.builtin.debug:
        msg: The stop is safe, but not reserved, because writes are refused. Let no other job stop a node.
      when: kvd_reserved is not skipped and kvd_cannot_reserve
