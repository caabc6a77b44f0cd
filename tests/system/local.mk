# Two or three machines with systemd, installed from the packages; needs root and debootstrap. SEEDS=n plans from FIRST=seed on.
.PHONY: check-system
check-system:
	python3 $(srcdir)/tests/system/run.py --build $(builddir) --seeds $${SEEDS:-1} $${FIRST:+--first $$FIRST} \
		$${TRAITS:+--traits "$$TRAITS"}
