#include "orchestrator/status/notify/mail_domain.h"

#include "orchestrator/base/file.h"
#include "orchestrator/base/text.h"

#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

struct mail_domain {
    char name[MAIL_DOMAIN_SIZE];
    bool is_searching, is_dropped;
};

static bool is_qualified(const char *name)
{
    static const char good[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-";
    const char *dot = strchr(name, '.');
    return dot != NULL && dot != name && dot[1] != '\0' && name[strspn(name, good)] == '\0' &&
           !text_starts_with(name, "localhost.");
}

void mail_domain_choose(const char *host, const char *canonical, const char *mailname,
                        char name[MAIL_DOMAIN_SIZE])
{
    const char *const names[] = {host, canonical, mailname};
    name[0] = '\0';
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]) && name[0] == '\0'; i++)
        if (is_qualified(names[i]))
            text_copy(name, MAIL_DOMAIN_SIZE, names[i]);
}

/* The first line of a small file; "" without one. */
static void read_mailname(char name[MAIL_DOMAIN_SIZE])
{
    struct buf text;
    file_read("/etc/mailname", &file_of_system, &text, NULL);
    text_copy(name, MAIL_DOMAIN_SIZE, buf_string(&text));
    file_close(&text);
    name[strcspn(name, " \t\r\n")] = '\0';
}

static void read_canonical(const char *host, char name[MAIL_DOMAIN_SIZE])
{
    struct addrinfo hints = {.ai_flags = AI_CANONNAME, .ai_socktype = SOCK_STREAM}, *found = NULL;
    name[0] = '\0';
    if (getaddrinfo(host, NULL, &hints, &found) != 0)
        return;
    if (found->ai_canonname != NULL)
        text_copy(name, MAIL_DOMAIN_SIZE, found->ai_canonname);
    freeaddrinfo(found);
}

static void on_worker(void *data)
{
    struct mail_domain *domain = data;
    char host[MAIL_DOMAIN_SIZE] = "", canonical[MAIL_DOMAIN_SIZE] = "", mailname[MAIL_DOMAIN_SIZE];
    gethostname(host, sizeof(host) - 1);
    if (!is_qualified(host))
        read_canonical(host, canonical);
    read_mailname(mailname);
    mail_domain_choose(host, canonical, mailname, domain->name);
}

static void on_found(void *data)
{
    struct mail_domain *domain = data;
    domain->is_searching = false;
    if (domain->is_dropped)
        free(domain);
}

struct mail_domain *mail_domain_new(struct loop *loop)
{
    struct mail_domain *domain = calloc(1, sizeof(*domain));
    if (domain != NULL)
        domain->is_searching = loop_work(loop, on_worker, on_found, domain) == ERR_OK;
    return domain;
}

void mail_domain_free(struct mail_domain *domain)
{
    if (domain == NULL)
        return;
    domain->is_dropped = true;
    if (!domain->is_searching)
        free(domain);
}

const char *mail_domain_name(const struct mail_domain *domain)
{
    return domain->is_searching ? "" : domain->name;
}
