# docs/reference/automation.md describes these variables, as well as kvd_package, kvd_settings, kvd_name and kvd_address.
kvd_group: kvd
kvd_secrets: "{{ inventory_dir }}/prod"
kvd_tries: 30
kvd_check_udp: true
kvd_check_stop: true
kvd_reserve_seconds: 300
