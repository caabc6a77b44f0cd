# Each loop over the hosts takes one controller after the other, so that the rest keep the quorum. The first failure
# ends the play for the same reason.
- name: Set up the controllers
  any_errors_fatal: true
  block:
    - name: Check the variables
      ansible.builtin.assert:
        that:
          - inventory_hostname in ephor_controllers
          - ephor_tie_breaker == 'none' or ephor_controllers | length in [2, 3]
        quiet: true

    - name: Install or upgrade
      ansible.builtin.include_tasks: install.yml
      loop: "{{ ephor_controllers }}"
      loop_control: {loop_var: ephor_turn}
      when: ephor_turn == inventory_hostname

    - name: Write keys and configuration
      ansible.builtin.import_tasks: configure.yml

    - name: Look for the files of a member
      ansible.builtin.stat:
        path: /etc/ephor/cluster/cluster.json
      register: ephor_membership

    # After an outage, none of them has a quorum until the others run.
    - name: Start the members
      ansible.builtin.systemd: {name: ephor, state: started, enabled: true}
      when: ephor_membership.stat.exists

    # Includes run in the order in which the hosts report them. Each new member reports all turns, so that the
    # first controller is the one that founds the cluster and has the key of the CA.
    - name: Found or join the cluster
      ansible.builtin.include_tasks:
        file: join.yml
        apply: {when: ephor_turn == inventory_hostname}
      loop: "{{ ephor_controllers }}"
      loop_control: {loop_var: ephor_turn}
      when: not ephor_membership.stat.exists

    - name: Activate the configuration
      ansible.builtin.include_tasks: activate.yml
      loop: "{{ ephor_controllers }}"
      loop_control: {loop_var: ephor_turn}
      when: ephor_turn == inventory_hostname

    - name: Set the tie-breaker
      ansible.builtin.command: >-
        ephorctl cluster tie-breaker {{ ephor_tie_breaker | quote }} --ensure
        {{ '--strict' if ephor_tie_breaker_strict | bool else '' }}
      register: ephor_result
      changed_when: "'changed' in ephor_result.stdout_lines"
      run_once: true
      when: ephor_controllers | length == 2 or ephor_tie_breaker != 'none'
