TESTS += tests/supervisor/test_programs.py tests/supervisor/test_systemd.py \
	tests/supervisor/test_reload.py tests/supervisor/test_users.py
