# Changed definitions of running services, and clones with requirements.
