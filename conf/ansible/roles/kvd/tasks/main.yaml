# Each task checks the host's actual state, so an interrupted run can safely be repeated.
# Local tasks set the variable ansible_become, because an inventory would override the keyword.
- name: Check the play
  ansible.builtin.assert:
    that: [ansible_play_batch | length == 1, kvd_package is defined, kvd_secrets is abs]
    fail_msg: "The role needs 'serial: 1' in its play, the package's path in kvd_package, and an absolute path in kvd_secrets."
    quiet: true

- name: Inspect the host
  ansible.builtin.shell: |
    if [ "$(dpkg-query --show --showformat '${db:Status-Status}' kvd)" = installed ]; then echo installed; fi
    if [ -e /var/lib/kvd/main/log ]; then echo data; fi
    case $(systemctl is-active kvd) in active | reloading) echo running ;; *activating) ;; *) echo stopped ;; esac
    if [ -e /run/kvd-start.env ] && [ /etc/kvd/kvd.yaml -nt /run/kvd-start.env ]; then echo edited; fi
  register: kvd_found
  changed_when: false
  check_mode: false

- name: Check that the workstation reaches the host over UDP
  ansible.builtin.include_tasks: probe.yaml
  when: kvd_check_udp | bool and 'stopped' in kvd_found.stdout_lines

- name: Bootstrap the cluster
  ansible.builtin.include_tasks: found.yaml
  when: kvd_key_file is not exists and not kvd_is_hypothetical

- name: Check that the node belongs to this cluster
  ansible.builtin.include_tasks: member.yaml
  when: "'data' in kvd_found.stdout_lines"

- name: Copy the package
  ansible.builtin.copy: { src: "{{ kvd_package }}", dest: /var/cache/kvd.deb, mode: "0644" }
  register: kvd_copied

- name: Check whether the package is installed
  ansible.builtin.include_tasks: compare.yaml
  when: "'installed' in kvd_found.stdout_lines"

- when: "'installed' not in kvd_found.stdout_lines or kvd_differences.stdout != ''"
  block:
    # A node that was starting during the inspection may be serving by now.
    - name: Check whether the node is running
      ansible.builtin.command: systemctl is-active kvd
      register: kvd_active
      failed_when: false
      changed_when: false
      check_mode: false

    - name: Check that the node can be upgraded safely
      ansible.builtin.include_tasks: ok-to-stop.yaml
      when: kvd_active.rc == 0 and not kvd_is_hypothetical

    # The apt module treats an interrupted or failed installation as complete. The package restarts a running node.
    # Dependencies come first, so that a missing one changes nothing. apt cannot do that beside an unfinished installation.
    - name: Install the package
      ansible.builtin.shell: |
        set -e
        if [ -z "$(dpkg --audit)" ]; then
          dpkg --configure --pending
          needed=$(dpkg-deb --show --showformat '${Depends}, ${Pre-Depends}' /var/cache/kvd.deb)
          apt-get satisfy --no-remove --yes "${needed%, }"
        fi
        dpkg --unpack /var/cache/kvd.deb
        apt-get install --fix-broken --no-remove --yes
      # --check reports a command as a change only if it has a file condition. This one always holds.
      args: { removes: /usr/bin/dpkg }
      environment: { DEBIAN_FRONTEND: noninteractive, DPKG_FORCE: "security-mac,downgrade,confold", LC_ALL: C }
      register: kvd_installed
      until: kvd_installed.stderr | default('') is not search('frontend lock')
      retries: "{{ kvd_tries }}"

    # apt may pass the package's stderr on as stdout.
    - name: Show the package's notices
      ansible.builtin.debug: { msg: "{{ kvd_notices }}" }
      vars:
        kvd_notices: >-
          {{ (kvd_installed.stdout_lines | default([]) + kvd_installed.stderr_lines | default([])) | select('match', 'kvd: ') | list }}
      when: kvd_notices | length > 0

- name: Write the settings
  ansible.builtin.template:
    src: "{{ kvd_settings }}"
    dest: /etc/kvd/kvd.yaml
    group: kvd
    mode: "0640"
    validate: kvd --check-config --config %s
  register: kvd_written
  when: kvd_settings is defined

# --check skips the validation above. Only the release that will read the settings can judge them.
- name: Validate the settings
  ansible.builtin.command:
    cmd: kvd --check-config --config /dev/stdin
    stdin: "{{ lookup('ansible.builtin.template', kvd_settings, convert_data=false) }}"
  when: ansible_check_mode and kvd_written is changed and kvd_installed is skipped
  changed_when: false
  check_mode: false

- when:
    - "'running' in kvd_found.stdout_lines"
    - kvd_written is changed or ('edited' in kvd_found.stdout_lines and kvd_installed is skipped)
  block:
    - name: Check that the node can be restarted safely
      ansible.builtin.include_tasks: ok-to-stop.yaml
      when: not kvd_is_hypothetical

    - name: Restart the node
      ansible.builtin.systemd: { name: kvd, state: restarted }
      register: kvd_restarted

- when: "'data' not in kvd_found.stdout_lines"
  block:
    # An initial member already has its file. kvadm rejects an existing voter, whose disk must be lost or unmounted.
    - name: Add the member
      ansible.builtin.command:
        cmd: >-
          kvadm member add {{ kvd_node.name | quote }} {{ kvd_node.address | quote }} --out {{ kvd_node_file | quote }}
          {{ kvd_access }} {{ '--dry-run' if ansible_check_mode else '' }}
        creates: "{{ kvd_node_file }}"
      register: kvd_added
      when: kvd_key_file is exists
      failed_when: kvd_added.rc != 0 and (not kvd_is_hypothetical or 'already a voter' in kvd_added.stderr)
      check_mode: false
      delegate_to: localhost
      vars: { ansible_become: false }

    - name: Copy the node file
      ansible.builtin.copy: { src: "{{ kvd_node_file }}", dest: /etc/kvd/, mode: "0600" }
      diff: false
      when: not ansible_check_mode or kvd_node_file is exists

    - name: Copy the node file (preview)
      ansible.builtin.debug: { msg: "{{ kvd_node_file }} would be copied to /etc/kvd." }
      when: ansible_check_mode and kvd_node_file is not exists
      changed_when: true

- name: Start the node
  ansible.builtin.systemd: { name: kvd, state: started, enabled: true }
  when: not ansible_check_mode or 'installed' in kvd_found.stdout_lines

- name: Start the node (preview)
  ansible.builtin.debug: { msg: kvd.service would be enabled and started. }
  when: ansible_check_mode and kvd_found.stdout_lines | intersect(['installed', 'running']) == []
  changed_when: true

- name: Record whether the node would have started
  ansible.builtin.set_fact:
    kvd_would_start: "{{ kvd_installed is changed or kvd_restarted is changed or 'running' not in kvd_found.stdout_lines }}"
  when: ansible_check_mode

- name: Delete the node file to prevent its reuse
  ansible.builtin.file: { path: "{{ kvd_node_file }}", state: absent }
  register: kvd_deleted
  changed_when: kvd_deleted is changed or 'data' not in kvd_found.stdout_lines
  delegate_to: localhost
  vars: { ansible_become: false }

# During bootstrap, no node is ready until all initial members are running.
- name: Wait for the node
  ansible.builtin.include_tasks: await.yaml
  vars: { kvd_awaited: ["{{ kvd_node.name }}"] }
  when:
    - not kvd_is_hypothetical
    - kvd_added is changed or kvd_restarted is changed
      or ('data' in kvd_found.stdout_lines and (kvd_installed is changed or kvd_role in ['joining', 'learner']))

- name: Wait for all nodes
  ansible.builtin.include_tasks: await.yaml
  vars: { kvd_awaited: "{{ ansible_play_hosts_all | map('extract', kvd_nodes, 'name') }}" }
  when: inventory_hostname == ansible_play_hosts_all[-1] and not kvd_is_hypothetical
