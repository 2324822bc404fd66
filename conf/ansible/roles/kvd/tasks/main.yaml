# Each task checks the host's actual state, so an interrupted run can safely be repeated.
- name: Check the play
  ansible.builtin.assert:
    that: [ansible_play_batch | length == 1, kvd_package is defined, kvd_secrets is abs]
    fail_msg: "The role needs 'serial: 1' in its play, the package's path in kvd_package, and an absolute path in kvd_secrets."
    quiet: true

- name: Bootstrap the cluster
  ansible.builtin.include_tasks: found.yaml
  when: kvd_key_file is not exists

- name: Copy the package
  ansible.builtin.copy: { src: "{{ kvd_package }}", dest: /var/cache/kvd.deb, mode: "0644" }

- name: Inspect the host
  ansible.builtin.shell: |
    wanted="install ok installed $(dpkg-deb --field /var/cache/kvd.deb Version)"
    if [ "$(dpkg-query --show --showformat '${Status} ${Version}' kvd)" = "$wanted" ]; then echo installed; fi
    if [ -e /var/lib/kvd/main/log ]; then echo data; fi
    if systemctl is-active --quiet kvd; then echo running; fi
    if [ -e /run/kvd-start.env ] && [ /etc/kvd/kvd.yaml -nt /run/kvd-start.env ]; then echo edited; fi
  register: kvd_found
  changed_when: false
  check_mode: false

- name: Check that the node belongs to this cluster
  ansible.builtin.include_tasks: member.yaml
  when: "'data' in kvd_found.stdout_lines"

- when: "'installed' not in kvd_found.stdout_lines"
  block:
    - name: Check that the node can be upgraded safely
      ansible.builtin.include_tasks: await.yaml
      when: "'running' in kvd_found.stdout_lines"

    # The apt module treats an interrupted or failed installation as complete. The package restarts a running node.
    - name: Install the package
      ansible.builtin.shell: dpkg --unpack /var/cache/kvd.deb && apt-get install --fix-broken --no-remove --yes
      environment: { DEBIAN_FRONTEND: noninteractive, DPKG_FORCE: "security-mac,downgrade,confold", LC_ALL: C }
      register: kvd_installed
      until: kvd_installed.stderr | default('') is not search('frontend lock')
      retries: "{{ kvd_tries }}"

- name: Write the settings
  ansible.builtin.template:
    src: "{{ kvd_settings }}"
    dest: /etc/kvd/kvd.yaml
    group: kvd
    mode: "0640"
    validate: kvd --check-config --config %s
  register: kvd_written
  when: kvd_settings is defined

- when:
    - "'running' in kvd_found.stdout_lines"
    - kvd_written is changed or ('edited' in kvd_found.stdout_lines and kvd_installed is skipped)
  block:
    - name: Check that the node can be restarted safely
      ansible.builtin.include_tasks: await.yaml

    - name: Restart the node
      ansible.builtin.systemd: { name: kvd, state: restarted }
      register: kvd_restarted

- when: "'data' not in kvd_found.stdout_lines"
  block:
    # An initial member already has its file. kvadm rejects an existing voter, whose disk must be lost or unmounted.
    - name: Add the member
      ansible.builtin.command:
        cmd: kvadm member add {{ kvd_node.name | quote }} {{ kvd_node.address | quote }} --out {{ kvd_node_file | quote }} {{ kvd_access }}
        creates: "{{ kvd_node_file }}"
      register: kvd_added
      delegate_to: localhost
      become: false

    - name: Copy the node file
      ansible.builtin.copy: { src: "{{ kvd_node_file }}", dest: /etc/kvd/, mode: "0600" }
      diff: false

- name: Start the node
  ansible.builtin.systemd: { name: kvd, state: started, enabled: true }

- name: Delete the node file to prevent its reuse
  ansible.builtin.file: { path: "{{ kvd_node_file }}", state: absent }
  delegate_to: localhost
  become: false

# During bootstrap, no node is ready until all initial members are running.
- name: Wait for the node
  ansible.builtin.include_tasks: await.yaml
  vars: { kvd_awaited: ["{{ kvd_node.name }}"] }
  when: >-
    kvd_added is changed or kvd_restarted is changed
    or ('data' in kvd_found.stdout_lines and (kvd_installed is changed or kvd_role in ['joining', 'learner']))

- name: Wait for all nodes
  ansible.builtin.include_tasks: await.yaml
  vars: { kvd_awaited: "{{ ansible_play_hosts_all | map('extract', kvd_nodes, 'name') }}" }
  when: inventory_hostname == ansible_play_hosts_all[-1]
