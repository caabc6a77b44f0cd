TESTS += tests/supervisor/test_programs.py tests/supervisor/test_systemd.py \
	tests/supervisor/test_orderly_stop.py tests/supervisor/test_reload.py tests/supervisor/test_users.py
TESTS += tests/supervisor/test_address_wait.py
TESTS += tests/secrets/test_secret_files.py
TESTS += tests/names/test_dead_resolver.py
