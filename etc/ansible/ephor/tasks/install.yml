- name: Find out whether it follows a leader
  ansible.builtin.command: ephorctl cluster status --consistent
  register: ephor_before
  changed_when: false
  failed_when: false
  check_mode: false

- name: Copy the package
  ansible.builtin.copy:
    src: "{{ ephor_package }}"
    dest: /var/cache/ephor.deb
    mode: "0644"
  when: ephor_package != ''

- name: Install the package
  ansible.builtin.apt:
    deb: "{{ '/var/cache/ephor.deb' if ephor_package else omit }}"
    name: "{{ omit if ephor_package else 'ephor' }}"
  register: ephor_installation

- name: Wait for the restart by the package
  ansible.builtin.import_tasks: await.yml
  when: ephor_installation is changed and ephor_before.rc == 0
