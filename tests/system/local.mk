# Two or three machines with systemd, installed from the packages; needs root and debootstrap. SEEDS=n plans from FIRST=seed on.
.PHONY: check-system
check-system:
	python3 $(srcdir)/tests/system/run.py --build $(builddir) --seeds $${SEEDS:-1} $${FIRST:+--first $$FIRST} \
		$${TRAITS:+--traits "$$TRAITS"}

EXTRA_DIST += tests/system/ansible_role.py tests/system/tutorial.py
EXTRA_DIST += tests/system/clients.py tests/system/ephor.conf tests/system/fence_pdu.sh tests/system/fleet.py \
	tests/system/image.sh tests/system/installation.py tests/system/invariants.py tests/system/machines.py \
	tests/system/mail_server.py tests/system/outside.py tests/system/run.py tests/system/steps.py
