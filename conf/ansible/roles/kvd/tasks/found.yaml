- name: Look for existing nodes
  ansible.builtin.stat: { path: /var/lib/kvd/main/log }
  delegate_to: "{{ item }}"
  loop: "{{ groups[kvd_group] }}"
  register: kvd_logs

- name: Refuse to bootstrap a second cluster
  ansible.builtin.fail:
    msg: >-
      There is a node on {{ kvd_taken | join(', ') }}, but {{ kvd_key_file }} is missing.
      Set kvd_secrets to the directory with that cluster's admin.key, ca.crt and ca.key.
  vars: { kvd_taken: "{{ kvd_logs.results | selectattr('stat.exists') | map(attribute='item') }}" }
  when: kvd_taken | length > 0

- name: Create the CA, the admin key and the node files
  ansible.builtin.command: >-
    kvadm cluster new {% for node in kvd_nodes.values() %}{{ (node.name ~ '=' ~ node.address) | quote }} {% endfor %}
    --out {{ kvd_secrets | quote }}
  args: { creates: "{{ kvd_key_file }}" }
  delegate_to: localhost
  vars: { ansible_become: false }

- name: Say where certificates are renewed
  ansible.builtin.debug:
    msg: >-
      The CA stays in {{ kvd_secrets }}, so this workstation has to renew the node certificates.
      Set CA_DIR, KVD_ENDPOINTS and KVD_KEY_FILE in its /etc/default/kvd-cert-renew; see docs/guides/tls.md.
