# What Prometheus and Grafana are given. The whole beside a real cluster: tests/lab/dashboards.py.
TESTS += tests/views/test_dashboards.py tests/views/test_rules.py

# The dashboards against Grafana's own types; needs npm, and the network for its packages.
.PHONY: check-grafana
check-grafana:
	$(srcdir)/tests/views/check_schema.sh $(srcdir) $(builddir)
