# Layer 2: what is wrong, and what to do about it. It is as pure as the core, and shares its library.
libcore_a_SOURCES += \
	orchestrator/diagnosis/diagnose.c orchestrator/diagnosis/diagnose.h \
	orchestrator/diagnosis/diagnose_text.c orchestrator/diagnosis/diagnose_text.h \
	orchestrator/diagnosis/lockout.c orchestrator/diagnosis/lockout.h \
	orchestrator/diagnosis/outage.c orchestrator/diagnosis/outage.h
