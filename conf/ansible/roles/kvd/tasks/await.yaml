# Waits until the nodes in kvd_awaited have joined and are ready. Without that list, it waits for all voters but this host's.
- delegate_to: localhost
  become: false
  check_mode: false
  vars:
    kvd_members: "{{ (kvd_listed.stdout | from_json).members }}"
    kvd_joining: "{{ kvd_members | selectattr('role', 'eq', 'joining') | map(attribute='node') }}"
    kvd_voters: "{{ kvd_members | selectattr('role', 'eq', 'voter') | map(attribute='node') }}"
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
