- name: Wait until it votes and follows a leader
  ansible.builtin.command: ephorctl cluster status --consistent --json
  register: ephor_cluster
  until: >-
    ephor_cluster.rc == 0 and
    ephor_name in (ephor_cluster.stdout | from_json).members | selectattr('kind', 'eq', 'voter') | map(attribute='name')
  retries: 60
  delay: 1
  changed_when: false
  check_mode: false
