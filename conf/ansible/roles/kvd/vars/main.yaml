# The name and the address of each host's node.
kvd_nodes: >-
  {%- set nodes = {} -%}
  {%- for host in groups[kvd_group] -%}
  {%- set _ = nodes.update({host: {
    'name': hostvars[host].kvd_name | default(host),
    'address': hostvars[host].kvd_address | default(hostvars[host].ansible_host) | default(host)}}) -%}
  {%- endfor -%}
  {{ nodes }}
kvd_node: "{{ kvd_nodes[inventory_hostname] }}"
kvd_node_file: "{{ kvd_secrets }}/{{ kvd_node.name }}.node"
kvd_key_file: "{{ kvd_secrets }}/admin.key"
kvd_access: >-
  --endpoints {{ kvd_nodes.values() | map(attribute='address') | join(',') | quote }} --key-file {{ kvd_key_file | quote }}
# The role of this host's node, as queried by member.yaml. It is known only if the cluster has a leader.
kvd_role: >-
  {{ 'unknown' if kvd_known.rc != 0 else
     (kvd_known.stdout | from_json).members | selectattr('node', 'eq', kvd_node.name) | map(attribute='role') | first | default('stranger') }}
# The membership, as queried by await.yaml.
kvd_members: "{{ (kvd_listed.stdout | from_json).members }}"
kvd_joining: "{{ kvd_members | selectattr('role', 'eq', 'joining') | map(attribute='node') }}"
kvd_voters: "{{ kvd_members | selectattr('role', 'eq', 'voter') | map(attribute='node') }}"
# Whether --check has left out the start or restart of a node. The live cluster then says nothing about later steps.
kvd_is_hypothetical: >-
  {{ ansible_check_mode and ansible_play_hosts_all | map('extract', hostvars) | map(attribute='kvd_would_start', default=false) is any }}
kvd_udp_blocked: >-
  The workstation gets no answer from {{ kvd_node.address }} over UDP, so {{ inventory_hostname }} was not changed.
  An SSH bastion does not forward UDP. Check kvd_address and the firewall, or run Ansible inside the cluster's network.
  To skip this check, set kvd_check_udp=false.
