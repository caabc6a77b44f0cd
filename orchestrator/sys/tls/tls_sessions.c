#include "orchestrator/sys/tls/tls_sessions.h"

#include "orchestrator/sys/now.h"

#include <openssl/ssl.h>
#include <stdlib.h>

/* A server that finds no place among its neighbours gets full handshakes. */
enum { PLACES = 4096, NEIGHBOURS = 8 };
enum { SUSPENDED_MS = 600000 };

struct place {
    uint64_t key;
    int64_t end_ms;       /* The place is free from then on. */
    int64_t verified_ms;  /* of the last full handshake */
    SSL_SESSION *session; /* NULL: resumption is suspended */
    uint32_t full_count;  /* of handshakes in a row, since the last session ended */
    int group;            /* of its key exchange, with TLS 1.3; otherwise 0 */
    struct server_certificate certificate;
};

struct tls_sessions {
    struct place places[PLACES];
    unsigned sweeps;
};

struct tls_sessions *tls_sessions_new(void)
{
    return calloc(1, sizeof(struct tls_sessions));
}

void tls_sessions_free(struct tls_sessions *sessions)
{
    for (size_t i = 0; sessions != NULL && i < PLACES; i++)
        SSL_SESSION_free(sessions->places[i].session);
    free(sessions);
}

/* Returns the place of this key, or else a free one, or NULL. */
static struct place *find_place(struct tls_sessions *sessions, uint64_t key, int64_t now_ms)
{
    struct place *vacant = NULL, *swept = &sessions->places[sessions->sweeps++ % PLACES];
    if (swept->session != NULL && swept->end_ms <= now_ms) {
        SSL_SESSION_free(swept->session);
        swept->session = NULL;
    }
    for (uint64_t i = 0; i < NEIGHBOURS; i++) {
        struct place *place = &sessions->places[(key + i) % PLACES];
        if (place->end_ms > now_ms && place->key == key)
            return place;
        if (place->end_ms <= now_ms && vacant == NULL)
            vacant = place;
    }
    return vacant;
}

/* A person who renews such a certificate wants to see the new one at once. */
static bool needs_attention(const struct server_certificate *certificate)
{
    return certificate->end_ms - now_wall_ms() <=
           server_certificate_limits(certificate, CERTIFICATE_WARNING_DAYS,
                                     CERTIFICATE_CRITICAL_DAYS)
               .warning_ms;
}

bool tls_sessions_offer(struct tls_sessions *sessions, uint64_t key, SSL *ssl,
                        struct server_certificate *certificate)
{
    int64_t now_ms = now_mono_ms();
    struct place *place = find_place(sessions, key, now_ms);
    if (place == NULL || place->end_ms <= now_ms || place->session == NULL ||
        place->full_count < TLS_FULL_HANDSHAKES)
        return false;
    if (now_ms - place->verified_ms >= TLS_SESSION_MS || needs_attention(&place->certificate)) {
        place->full_count = 0;
        return false;
    }
    *certificate = place->certificate;
    SSL_SESSION *copy = SSL_SESSION_dup(place->session); /* OpenSSL uses one only once. */
    bool is_offered = copy != NULL && SSL_set_session(ssl, copy) == 1;
    SSL_SESSION_free(copy);
    /* A key for a group that the server did not choose would cost a round trip, and often more
     * work than the rest of the handshake. */
    const char *group =
        is_offered && place->group != 0 ? SSL_group_to_name(ssl, place->group) : NULL;
    if (group != NULL)
        SSL_set1_groups_list(ssl, (char *)(uintptr_t)group);
    return is_offered;
}

/* The ticket of a resumed handshake proves nothing new. */
bool tls_sessions_keep(struct tls_sessions *sessions, uint64_t key, SSL *ssl, SSL_SESSION *session)
{
    int64_t now_ms = now_mono_ms();
    struct place *place = SSL_session_reused(ssl) == 1 ? NULL : find_place(sessions, key, now_ms);
    bool is_known = place != NULL && place->end_ms > now_ms;
    if (place == NULL || (is_known && place->session == NULL))
        return false;
    const struct server_certificate certificate = server_certificate_read(ssl);
    if (is_known && certificate.end_ms != place->certificate.end_ms) {
        tls_sessions_suspend(sessions, key);
        return false;
    }
    SSL_SESSION_free(place->session);
    *place = (struct place){
        .key = key,
        .end_ms = now_ms + 2 * (int64_t)TLS_SESSION_MS,
        .verified_ms = now_ms,
        .session = session,
        .full_count = is_known ? place->full_count + 1 : 1,
        .group = SSL_version(ssl) == TLS1_3_VERSION ? (int)SSL_get_negotiated_group(ssl) : 0,
        .certificate = certificate};
    return true;
}

void tls_sessions_suspend(struct tls_sessions *sessions, uint64_t key)
{
    int64_t now_ms = now_mono_ms();
    struct place *place = find_place(sessions, key, now_ms);
    if (place == NULL)
        return;
    SSL_SESSION_free(place->session);
    *place = (struct place){.key = key, .end_ms = now_ms + SUSPENDED_MS};
}
