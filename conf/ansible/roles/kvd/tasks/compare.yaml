# A rebuilt package keeps its version, so the contents decide whether it is installed.
- check_mode: false
  block:
    - when: ansible_check_mode and kvd_copied is changed
      block:
        - name: Create a temporary file
          ansible.builtin.tempfile: { suffix: .deb }
          register: kvd_temporary
          changed_when: false

        - name: Upload the package for comparison
          ansible.builtin.copy: { src: "{{ kvd_package }}", dest: "{{ kvd_temporary.path }}", mode: "0600" }
          changed_when: false
          diff: false

    # dpkg may be configured to omit documentation, so /usr/share is compared only through md5sums.
    - name: Compare the package with the installed one
      ansible.builtin.shell: |
        package={{ kvd_temporary.path | default('/var/cache/kvd.deb') | quote }}
        version=$(dpkg-deb --field "$package" Version) || exit
        if [ "$version" != "$(dpkg-query --show --showformat '${Version}' kvd)" ]; then echo Version; exit; fi
        for file in md5sums postinst prerm postrm; do
          wanted=$(dpkg-deb --info "$package" $file) || continue
          [ "$wanted" = "$(dpkg-query --control-show kvd $file)" ] || echo $file
        done
        dpkg-deb --fsys-tarfile "$package" | tar --compare --directory / --exclude ./usr/share --exclude ./etc 2>&1 |
          grep -E '(Contents|Size|Symlink) differ|No such file' | head
      environment: { LC_ALL: C }
      register: kvd_differences
      changed_when: false

  always:
    - name: Delete the temporary file
      ansible.builtin.file: { path: "{{ kvd_temporary.path }}", state: absent }
      when: kvd_temporary.path is defined
      changed_when: false
