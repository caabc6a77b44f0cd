- name: Create the SSH key
  ansible.builtin.command:
    cmd: ssh-keygen -q -t ed25519 -N '' -f /etc/ephor/ssh_key
    creates: /etc/ephor/ssh_key

- name: Read its public half
  ansible.builtin.command: ssh-keygen -y -f /etc/ephor/ssh_key
  register: ephor_key
  changed_when: false
  check_mode: false

- name: Create the directory of authorized keys on the nodes
  ansible.builtin.file:
    path: ~{{ ephor_ssh_user }}/.ssh
    state: directory
    owner: "{{ ephor_ssh_user }}"
    mode: "0700"
  delegate_to: "{{ item }}"
  loop: "{{ ephor_nodes }}"
  run_once: true

# The comment names the controller, so that the key of a reinstalled one replaces its old key.
- name: Allow the login on the nodes
  ansible.builtin.lineinfile:
    path: ~{{ ephor_ssh_user }}/.ssh/authorized_keys
    line: "{{ ephor_key.stdout.split()[:2] | join(' ') }} ephor@{{ inventory_hostname }}"
    regexp: " ephor@{{ inventory_hostname | regex_escape }}$"
    create: true
    owner: "{{ ephor_ssh_user }}"
    mode: "0600"
  delegate_to: "{{ item }}"
  loop: "{{ ephor_nodes }}"
  throttle: 1

# They come over Ansible's own verified connections, which ssh-keyscan would not use.
- name: Read the host keys of the nodes
  ansible.builtin.shell: cut -d ' ' -f 1,2 /etc/ssh/ssh_host_*_key.pub
  delegate_to: "{{ item }}"
  loop: "{{ ephor_nodes }}"
  register: ephor_host_keys
  run_once: true
  changed_when: false
  check_mode: false

- name: Trust them
  ansible.builtin.blockinfile:
    path: /etc/ephor/known_hosts
    create: true
    mode: "0644"
    block: |
      {% for result in ephor_host_keys.results %}
      {%   set node = hostvars[result.item] %}
      {%   set port = node.ansible_port | default(22) | int %}
      {%   set names = [result.item, node.ansible_host | default(''), node.ephor_address | default('')] %}
      {%   for name, key in names | select | unique | product(result.stdout_lines) %}
      {{ name if port == 22 else '[%s]:%d' % (name, port) }} {{ key }}
      {%   endfor %}
      {% endfor %}

- name: Write the secrets
  ansible.builtin.copy:
    content: "{{ ephor_secrets[item] }}"
    dest: /etc/ephor/{{ item }}
    mode: "0600"
  loop: "{{ ephor_secrets | list }}"
  no_log: true
  register: ephor_secret_files

- name: Write the configuration
  ansible.builtin.template:
    src: "{{ item }}"
    dest: /etc/ephor/{{ ephor_place }}
    mode: "0644"
    validate: ephorctl config check %s --as {{ ephor_place | quote }}
  vars:
    ephor_place: "{{ 'ephor.conf' if item == ephor_config else 'conf.d/' + item | basename | regex_replace('[.]j2$') }}"
  loop: "{{ [ephor_config] + ephor_parts }}"
  register: ephor_files
