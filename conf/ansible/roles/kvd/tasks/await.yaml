# Waits until the nodes in kvd_awaited have joined and are ready. Without that list, it waits for all voters but this host's.
- delegate_to: localhost
  vars: { ansible_become: false }
  check_mode: false
  block:
    - name: Wait for a leader, and for new members to become voters
      ansible.builtin.command: kvadm member ls -o json {{ kvd_access }}
      register: kvd_listed
      until: kvd_listed.rc == 0 and not kvd_joining | intersect(kvd_awaited | default([]))
      retries: "{{ kvd_tries }}"
      changed_when: false

    - name: Wait until each node is ready
      ansible.builtin.command: kvadm is-ready {{ item | quote }} {{ kvd_access }}
      loop: "{{ kvd_awaited | default(kvd_voters | difference([kvd_node.name])) }}"
      register: kvd_ready
      until: kvd_ready.rc == 0
      retries: "{{ kvd_tries }}"
      changed_when: false
      when: not kvd_is_repair | default(false)
