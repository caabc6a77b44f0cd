#include "orchestrator/consensus/engine_setup.h"

#include "orchestrator/base/log.h"

#include <stdlib.h>
#include <string.h>

Ephor__EngineSetup *engine_setup_copy(const Ephor__EngineSetup *setup)
{
    size_t size = ephor__engine_setup__get_packed_size(setup);
    uint8_t *bytes = malloc(size + 1);
    if (bytes == NULL)
        return NULL;
    ephor__engine_setup__pack(setup, bytes);
    Ephor__EngineSetup *copy = ephor__engine_setup__unpack(NULL, size, bytes);
    explicit_bzero(bytes, size);
    free(bytes);
    return copy;
}

Ephor__EngineSetup *engine_setup_renew(const Ephor__EngineSetup *old,
                                       const Ephor__EngineSetup *fresh)
{
    Ephor__EngineSetup both = *old;
    both.user = fresh->user;
    both.password = fresh->password;
    both.tls_ca = fresh->tls_ca;
    both.tls_cert = fresh->tls_cert;
    both.tls_key = fresh->tls_key;
    return engine_setup_copy(&both);
}

void engine_setup_free(Ephor__EngineSetup *setup)
{
    if (setup == NULL)
        return;
    explicit_bzero(setup->password, strlen(setup->password));
    explicit_bzero(setup->tls_key, strlen(setup->tls_key));
    ephor__engine_setup__free_unpacked(setup, NULL);
}

void engine_setup_read(const Ephor__EngineSetup *setup, struct backend_settings *settings)
{
    *settings = (struct backend_settings){.engine = setup->name,
                                          .prefix = setup->prefix,
                                          .session_ms = setup->session_ms,
                                          .user = setup->user,
                                          .password = setup->password,
                                          .tls_ca = setup->tls_ca,
                                          .tls_cert = setup->tls_cert,
                                          .tls_key = setup->tls_key};
    for (size_t i = 0; i < setup->n_endpoints && i < BACKEND_ENDPOINTS_MAX; i++)
        settings->endpoints[settings->endpoint_count++] = setup->endpoints[i];
}

/* What is damaged and what others have, too, is done without until they give it back. */
static int open_or_repair(const struct engine_params *params, struct store **store,
                          struct errbuf *e)
{
    struct errbuf said, why;
    int err = store_open(params->state_dir, params->controller, params->joins, store, e);
    if (err != ERR_CORRUPT)
        return err;
    if (store_repair(params->state_dir, params->controller, &said, &why) != ERR_OK) {
        log_warning("storage", "it cannot be repaired from the other controllers: %s", why.text);
        return err;
    }
    log_warning("storage", "%s; check the disk", said.text);
    return store_open(params->state_dir, params->controller, params->joins, store, e);
}

/* With another engine this controller would begin a second history beside that of its cluster. */
int engine_open_store(const struct engine_params *params, const char *engine, struct store **store,
                      struct errbuf *e)
{
    int err = open_or_repair(params, store, e);
    if (err != ERR_OK)
        return err;
    const struct store_state *state = store_state(*store);
    bool is_unused = state->last_index == 0 && state->lost_index == 0 && state->log == 0;
    if (is_unused || strcmp(state->engine, engine) == 0)
        return ERR_OK;
    err = err_set(e, ERR_INVALID,
                  "it belongs to the engine \"%s\", but quorum.engine is \"%s\"; nothing was "
                  "changed: set quorum.engine = \"%s\" again",
                  state->engine, engine, state->engine);
    store_close(*store);
    *store = NULL;
    return err;
}
