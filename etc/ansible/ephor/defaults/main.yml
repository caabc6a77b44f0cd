# All controllers, also those that --limit leaves out. The first one founds the cluster.
ephor_controllers: "{{ groups['ephor'] }}"
# The name of this controller, and the address at which the others reach it.
ephor_name: "{{ inventory_hostname_short }}"
ephor_address: "{{ ansible_host | default(inventory_hostname) }}"
# For two or three controllers: the address of their gateway, "fence", or "none".
ephor_tie_breaker: none
# Makes the gateway strict; see ephorctl(8). A gateway that is strict already stays so.
ephor_tie_breaker_strict: false

# A Debian package on the machine that runs Ansible; "" installs "ephor" from your own repository.
ephor_package: ""

# The template of /etc/ephor/ephor.conf.
ephor_config: ephor.conf.j2
# Templates for /etc/ephor/conf.d, each after those that it refers to. Other files there stay.
ephor_parts: []
# The contents of secret files in /etc/ephor, by their names.
ephor_secrets: {}

# The hosts of the inventory to which the controllers log in, and the existing user there. The configuration has to
# name them by their ephor_address, ansible_host or inventory name, with their ansible_port.
ephor_nodes: "{{ ephor_controllers }}"
ephor_ssh_user: root
