# All controllers are asked: a first one that was reinstalled must not found a second cluster.
- name: Look for an existing cluster
  ansible.builtin.shell: if [ -d /etc/ephor/cluster ]; then ls /etc/ephor/cluster; fi
  delegate_to: "{{ item }}"
  loop: "{{ ephor_controllers }}"
  register: ephor_found
  changed_when: false

# In a delegated task, ansible_host would be that of the other machine.
- name: Choose the controller that signs the certificate
  ansible.builtin.set_fact:
    ephor_identity: "{{ ephor_name | quote }} {{ ephor_address | quote }}"
    ephor_founds: "{{ ephor_found.results | selectattr('stdout_lines', 'contains', 'cluster.json') | list == [] }}"
    ephor_signers: "{{ ephor_found.results | selectattr('stdout_lines', 'contains', 'ca.key') | map(attribute='item') | list }}"

- name: Found the cluster
  ansible.builtin.command: ephorctl cluster init {{ ephor_identity }}
  changed_when: true
  when: ephor_founds

- name: Join the cluster
  when: not ephor_founds
  block:
    - name: Check for the key of the CA
      ansible.builtin.assert:
        that: ephor_signers != []
        fail_msg: No controller has /etc/ephor/cluster/ca.key; see "Replace a controller" in operations.md.
        quiet: true

    # The bundle contains private keys, so it is neither logged nor stored.
    - name: Add the controller
      ansible.builtin.command: ephorctl cluster add {{ ephor_identity }}
      delegate_to: "{{ ephor_signers[0] }}"
      register: ephor_bundle
      changed_when: true
      failed_when: false
      no_log: true

    - name: Report why it was not added
      ansible.builtin.fail:
        msg: "{{ ephor_bundle.stderr }}"
      when: ephor_bundle.rc != 0

    - name: Unpack its bundle
      ansible.builtin.command:
        cmd: ephorctl cluster join -
        stdin: "{{ ephor_bundle.stdout }}"
      register: ephor_result
      changed_when: true
      failed_when: false
      no_log: true

    - name: Report why it did not join
      ansible.builtin.fail:
        msg: "{{ ephor_result.stderr }}"
      when: ephor_result.rc != 0

- name: Start the new member
  ansible.builtin.systemd: {name: ephor, state: restarted, enabled: true}

- name: Wait for the new member
  ansible.builtin.import_tasks: await.yml
