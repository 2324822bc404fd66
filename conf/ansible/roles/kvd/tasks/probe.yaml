- name: Listen on the node's UDP port
  kvd_udp_probe: { address: "{{ kvd_node.address }}", side: node }

- name: Probe the port from the workstation
  kvd_udp_probe: { address: "{{ kvd_node.address }}", side: workstation }
  register: kvd_probe
  delegate_to: localhost
  vars: { ansible_become: false }

- name: Fail if UDP is blocked
  ansible.builtin.fail: { msg: "{{ kvd_udp_blocked }}" }
  when: not kvd_probe.answered
