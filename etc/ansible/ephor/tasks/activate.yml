- name: Wait for the cluster
  ansible.builtin.import_tasks: await.yml

- name: Compare the files with what is active
  ansible.builtin.command: ephorctl config diff --consistent --exit-code --no-failures
  register: ephor_diff
  changed_when: false
  failed_when: ephor_diff.rc not in [0, 1, 3]
  check_mode: false

- name: Restart for settings that need it
  when: ephor_diff.rc == 3
  block:
    - name: Restart
      ansible.builtin.systemd: {name: ephor, state: restarted}

    - name: Wait for the restart
      ansible.builtin.import_tasks: await.yml

# On the first controller this activates the policy for all. On each one it reads local settings and secrets.
- name: Apply the files
  ansible.builtin.command: ephorctl config apply --yes --no-failures
  changed_when: true
  when: ephor_diff.rc != 0 or ephor_files is changed or ephor_secret_files is changed
