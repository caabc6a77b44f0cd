#include "orchestrator/ctl/setup/host_list.h"

#include "orchestrator/base/dns_name.h"
#include "orchestrator/base/name.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/schema/format.h"

#include <string.h>

#define BLANKS " \t\r"

/* In a URL, only a blank ends the word. */
static const char *read_word(const char *at, char word[LISTED_SIZE])
{
    at += strspn(at, BLANKS ",;=\"");
    size_t size = strcspn(at, BLANKS ",;=#\"");
    if (memmem(at, size, "://", 3) != NULL)
        size = strcspn(at, BLANKS "\"");
    text_format(word, LISTED_SIZE, "%.*s", (int)size, at);
    return at + size;
}

static void read_variable(const char *line, const char *name, char value[LISTED_SIZE])
{
    const char *at = strstr(line, name);
    if (at != NULL && at < line + strcspn(line, "#"))
        read_word(at + strlen(name), value);
}

/* "web1 ansible_host=192.0.2.11 ansible_user=ops" */
static void read_inventory(const char *line, const char *first, struct listed_host *host)
{
    char address[LISTED_SIZE], user[LISTED_SIZE] = "", port[LISTED_SIZE] = "";
    text_copy(address, sizeof(address), first);
    read_variable(line, "ansible_host=", address);
    read_variable(line, "ansible_user=", user);
    read_variable(line, "ansible_port=", port);
    bool needs_brackets = port[0] != '\0' && strchr(address, ':') != NULL;
    text_format(host->address, sizeof(host->address),
                needs_brackets ? "%s%s[%s]%s%s" : "%s%s%s%s%s", user, user[0] != '\0' ? "@" : "",
                address, port[0] != '\0' ? ":" : "", port);
    if (strcmp(address, first) != 0)
        text_copy(host->name, sizeof(host->name), first);
}

static void name_after_address(struct listed_host *host)
{
    char url[LISTED_SIZE + 8], bare[LISTED_SIZE], room[DNS_NAME_SIZE];
    text_format(url, sizeof(url), "%s%s", host->is_url ? "" : "ssh://", host->address);
    if (conf_format_is_ip(host->address) || !text_url_host(bare, sizeof(bare), url))
        text_copy(bare, sizeof(bare), host->address);
    name_from_host(host->name, dns_name_encode_bare(bare, room));
    host->is_unnamed = true;
}

/* These lines of /etc/hosts, or the head of a table, are not about other machines. */
static bool is_boilerplate(const struct listed_host *host, bool is_address_first)
{
    if (is_address_first)
        return strcmp(host->name, "localhost") == 0 || text_starts_with(host->name, "ip6-");
    return strcasecmp(host->address, "address") == 0 || strcasecmp(host->address, "ip") == 0;
}

bool host_list_read_line(struct host_list *list, const char *line, struct listed_host *host)
{
    char first[LISTED_SIZE], second[LISTED_SIZE];
    const char *rest = read_word(line, first), *after = read_word(rest, second);
    size_t size = strlen(first);
    *host = (struct listed_host){.is_url = false};
    if (size > 1 && first[0] == '[' && first[size - 1] == ']' && strstr(first, "::") == NULL) {
        list->skips_section = strchr(first, ':') != NULL;
        return false;
    }
    if (size == 0 || list->skips_section || line[strspn(line, BLANKS)] == ';')
        return false;
    bool is_address_first = conf_format_is_ip(first) && !conf_format_is_ip(second);
    if (second[0] == '\0' || *after == '=') {
        read_inventory(line, first, host);
    } else {
        text_copy(host->name, sizeof(host->name), is_address_first ? second : first);
        text_copy(host->address, sizeof(host->address), is_address_first ? first : second);
        if (is_boilerplate(host, is_address_first))
            return false;
    }
    host->is_url = strstr(host->address, "://") != NULL;
    if (host->name[0] == '\0')
        name_after_address(host);
    return true;
}
