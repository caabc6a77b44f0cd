/* Sends notices to a receiver as the status process does, and prints what became of each:
 * "NUMBER ERR MAY_HELP TEXT". For test_delivery.py, which has the other sides.
 *
 *   deliver [NAME=VALUE]...   type, to, from, url, template, command, secret, timeout (ms) of the
 *                             receiver; kind (number), items, total, text, times (to send it),
 *                             stay (1: for refused recipients), keeps (the only one in the end),
 *                             ahead (seconds by which the clock is), repeat, group_wait (ms)
 *   deliver --check-template NAME | --check-command WORD...
 * A lone "--" begins another receiver, which is told at the same time. */
#include "orchestrator/base/text.h"
#include "orchestrator/status/notify/delivery.h"
#include "orchestrator/status/notify/parcel.h"
#include "orchestrator/sys/now.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { SECRETS_MAX = 8, LIST_MAX = 16, ITEMS_MAX = 60 };

struct sending {
    struct loop *loop;
    struct delivery *delivery;
    uint64_t number;
    uint32_t waiting;
    Ephor__Secret secrets[SECRETS_MAX], *pointers[SECRETS_MAX];
    size_t secret_count;
    char *keeps;
};

static void on_done(void *data, uint64_t number, int err, bool may_help, const char *text)
{
    struct sending *s = data;
    printf("%llu %d %d %s\n", (unsigned long long)number, err, may_help, text);
    fflush(stdout);
    if (--s->waiting == 0)
        loop_stop(s->loop);
}

static const char *value_of(char **args, const char *name, const char *fallback)
{
    size_t size = strlen(name);
    for (; *args != NULL && strcmp(*args, "--") != 0; args++)
        if (strncmp(*args, name, size) == 0 && (*args)[size] == '=')
            return *args + size + 1;
    return fallback;
}

static uint32_t number_of(char **args, const char *name, uint32_t fallback)
{
    int64_t number = fallback;
    text_parse_int(value_of(args, name, ""), 0, 1000000, &number);
    return (uint32_t)number;
}

/* All values of a name, in their order. */
static size_t values_of(char **args, const char *name, char **values)
{
    size_t size = strlen(name), count = 0;
    for (; *args != NULL && strcmp(*args, "--") != 0; args++)
        if (strncmp(*args, name, size) == 0 && (*args)[size] == '=' && count < LIST_MAX)
            values[count++] = *args + size + 1;
    return count;
}

static void read_secret(struct sending *s, const char *path)
{
    static char texts[SECRETS_MAX][8192];
    FILE *file = path[0] != '\0' ? fopen(path, "r") : NULL;
    if (file == NULL || s->secret_count == SECRETS_MAX)
        return;
    Ephor__Secret *secret = &s->secrets[s->secret_count];
    ephor__secret__init(secret);
    secret->path = (char *)(uintptr_t)path;
    secret->bytes.data = (uint8_t *)texts[s->secret_count];
    secret->bytes.len = fread(texts[s->secret_count], 1, sizeof(texts[0]), file);
    s->pointers[s->secret_count] = secret;
    s->secret_count++;
    fclose(file);
}

static void fill_notice(char **args, struct notice *notice, struct notice_item *items)
{
    int kind = (int)number_of(args, "kind", 0);
    *notice = (struct notice){.kind = (enum notice_kind)kind,
                              .key = "key-1",
                              .incident = "incident-1",
                              .cluster = "prod",
                              .controller = "c1",
                              .url = "http://c1.example.org:7480/",
                              .wall_ms = now_wall_ms() + 1000LL * number_of(args, "ahead", 0),
                              .items = items,
                              .past = {.address = "192.0.2.7",
                                       .figures = "time=0.3s;1;2",
                                       .before = STATE_WARNING,
                                       .times = 3,
                                       .attempts = 4},
                              .item_count = number_of(args, "items", 1)};
    notice->item_total = number_of(args, "total", notice->item_count);
    text_copy(notice->key, sizeof(notice->key), value_of(args, "key", "key-1"));
    for (uint32_t i = 0; i < notice->item_count && i < ITEMS_MAX; i++) {
        items[i] = (struct notice_item){.state = kind == NOTICE_RECOVERY ? STATE_OK
                                                 : i == 0                ? STATE_CRITICAL
                                                                         : STATE_WARNING,
                                        .before = kind != NOTICE_RECOVERY ? STATE_OK
                                                  : i == 0                ? STATE_CRITICAL
                                                                          : STATE_WARNING,
                                        .is_predicate = kind == NOTICE_RECOVERY,
                                        .since_wall_ms = notice->wall_ms - 240000};
        text_format(items[i].object, sizeof(items[i].object), "web%u on n1", i + 1);
        text_copy(items[i].text, sizeof(items[i].text),
                  value_of(args, "text",
                           kind == NOTICE_RECOVERY ? "is ok again after 4m"
                                                   : "refused: nothing listens on the port"));
        text_copy(items[i].advice, sizeof(items[i].advice), "on n1: systemctl status web");
        text_copy(items[i].description, sizeof(items[i].description),
                  value_of(args, "description", ""));
        text_copy(items[i].runbook, sizeof(items[i].runbook), value_of(args, "runbook", ""));
    }
}

static void send_all(struct sending *s, char **args)
{
    static const char *const kinds[] = {"email", "webhook", "command", "alertmanager"};
    static struct notice_item items[ITEMS_MAX];
    Ephor__Receiver receiver = EPHOR__RECEIVER__INIT;
    char *to[LIST_MAX], *command[LIST_MAX];
    struct notice notice;
    for (int i = 0; i < 4; i++)
        if (strcmp(value_of(args, "type", "webhook"), kinds[i]) == 0)
            receiver.kind = (Ephor__ReceiverKind)i;
#define TEXT_OF(name, fallback) (char *)(uintptr_t)value_of(args, name, fallback)
    receiver.name = TEXT_OF("name", "ops");
    receiver.to = to;
    receiver.n_to = values_of(args, "to", to);
    receiver.from = TEXT_OF("from", "");
    receiver.url = TEXT_OF("url", "");
    receiver.template_ = TEXT_OF("template", "");
    receiver.command = command;
    receiver.n_command = values_of(args, "command", command);
    receiver.secret = TEXT_OF("secret", "");
    receiver.timeout_ms = number_of(args, "timeout", 10000);
    receiver.repeat_ms = number_of(args, "repeat", 60000);
    receiver.group_wait_ms = number_of(args, "group_wait", 0);
    fill_notice(args, &notice, items);
    for (uint32_t times = number_of(args, "times", 1); times > 0; times--) {
        s->number++;
        if (delivery_start(s->delivery, &receiver, &notice, s->number))
            s->waiting++;
        else
            printf("%llu too much\n", (unsigned long long)s->number);
    }
}

static void stop_if_idle(void *data)
{
    struct sending *s = data;
    if (s->delivery->parcels == NULL)
        loop_stop(s->loop);
}

/* Runs until no refused recipient is left to be tried again. */
static void run_until_idle(struct sending *s)
{
    struct timer *timer = timer_new(s->loop, stop_if_idle, s);
    if (timer == NULL)
        return;
    timer_start(timer, 0, 50);
    if (s->keeps != NULL) { /* the others left the configuration */
        Ephor__Receiver receiver = EPHOR__RECEIVER__INIT, *receivers[] = {&receiver};
        receiver.name = (char *)(uintptr_t)"ops";
        receiver.to = &s->keeps;
        receiver.n_to = 1;
        delivery_adopt(s->delivery, receivers, 1);
    }
    loop_run(s->loop);
    timer_free(timer);
}

static int check(char **args, int count)
{
    struct errbuf e = {.text = ""};
    int err = strcmp(args[0], "--check-template") == 0
                  ? delivery_template_check(args[1], &e)
                  : delivery_command_check(args + 1, (size_t)count - 1, &e);
    printf("%d %s\n", err, err == ERR_OK ? "" : e.text);
    return 0;
}

int main(int argc, char **argv)
{
    static struct sending s;
    signal(SIGPIPE, SIG_IGN);
    setvbuf(stdout, NULL, _IOLBF, 0);
    if (argc > 2 && strncmp(argv[1], "--check-", 8) == 0)
        return check(argv + 1, argc - 1);
    s.loop = loop_new();
    s.delivery = delivery_new(s.loop, on_done, &s);
    for (int i = 1; i < argc; i++)
        if (strncmp(argv[i], "secret=", 7) == 0)
            read_secret(&s, argv[i] + 7);
    delivery_set_secrets(s.delivery, s.pointers, s.secret_count);
    for (char **args = argv + 1; args <= argv + argc; args++) {
        send_all(&s, args);
        while (*args != NULL && strcmp(*args, "--") != 0)
            args++;
        if (*args == NULL)
            break;
    }
    if (s.waiting > 0)
        loop_run(s.loop);
    s.keeps = (char *)(uintptr_t)value_of(argv + 1, "keeps", NULL);
    if (number_of(argv + 1, "stay", 0) != 0)
        run_until_idle(&s);
    delivery_free(s.delivery);
    loop_free(s.loop);
    return 0;
}
