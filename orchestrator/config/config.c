/* Loads a configuration, for the supervisor and for "ephorctl config check". The steps are:
 * 1. load.c reads and merges the files, with lex.c and parse.c.
 * 2. validate.c checks each value.
 * 3. template.c, implied.c and apply.c fill in what is written once for many objects, or not at
 * all.
 * 4. rules*.c and paths.c check the values against each other and against this machine.
 * 5. build*.c builds the policy and the local settings, unless there is an error. */
#include "orchestrator/config/config.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/builder/build.h"
#include "orchestrator/config/expand/implied.h"
#include "orchestrator/config/expand/profile.h"
#include "orchestrator/config/expand/template.h"
#include "orchestrator/config/groups/sites.h"
#include "orchestrator/config/rules/rules.h"
#include "orchestrator/config/schema/validate.h"
#include "orchestrator/config/syntax/file_set.h"
#include "orchestrator/config/syntax/load.h"
#include "orchestrator/machine/policy/policy_message.h"
#include "orchestrator/proto/message_copy.h"

#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

int conf_load(const char *path, struct conf **conf, struct conf_report *report)
{
    return conf_load_flags(path, 0, conf, report);
}

/* By the rules of those who have to adopt it: what they refuse would guard nothing. */
static void validate(struct conf_issues *issues, const struct conf *conf)
{
    struct errbuf e;
    if (policy_validate_bytes(conf_packed(conf), &e) != ERR_OK)
        conf_issue_at(issues, conf->doc.root->file, conf->doc.root->line, "%s", e.text);
}

/* What could not be read may hold what the rest refers to, so that nothing more is said then. */
static void check_and_build(struct conf *conf, struct conf_issues *issues)
{
    if (conf->doc.is_partial || !conf_template_link(issues, &conf->doc))
        return;
    conf_label_sites(issues, &conf->doc);
    conf_imply_settings(&conf->doc);
    conf_apply(issues, &conf->doc);
    conf_imply_nodes(&conf->doc);
    conf_profile_apply(issues, &conf->doc);
    conf_validate_required(issues, &conf->doc);
    conf_rules(issues, &conf->doc, conf->flags);
    conf_rules_sites(issues, &conf->doc);
    if (issues->errors > 0)
        return;
    conf_warn_resource_checks(issues, &conf->doc);
    conf_warn_misdirected_checks(issues, &conf->doc);
    conf_warn_unused_settings(issues, &conf->doc);
    conf_build_local(issues, conf);
    conf_build_policy(issues, conf);
    if (issues->errors == 0)
        validate(issues, conf);
    if (issues->errors == 0 && (conf->flags & CONF_ELSEWHERE) == 0)
        conf_judge_capacity(issues, conf);
}

static int load(const char *path, const struct conf_part *part, unsigned flags,
                struct conf **result, struct conf_report *report)
{
    struct conf *conf = calloc(1, sizeof(*conf));
    *result = NULL;
    if (conf == NULL) {
        buf_text(&report->errors, "out of memory\n");
        report->error_count++;
        return ERR_NOMEM;
    }
    struct conf_issues issues = {.arena = &conf->arena};
    conf->flags = flags;
    conf_doc_init(&conf->doc, &conf->arena);
    conf_load_files(&issues, &conf->doc, path, part);
    check_and_build(conf, &issues);
    conf_issues_report(&issues, report);
    if (issues.errors > 0) {
        conf_free(conf);
        return ERR_INVALID;
    }
    *result = conf;
    return ERR_OK;
}

int conf_load_flags(const char *path, unsigned flags, struct conf **conf,
                    struct conf_report *report)
{
    return load(path, NULL, flags, conf, report);
}

int conf_load_text(const struct buf *text, struct conf **conf, struct conf_report *report)
{
    char path[32];
    int fd = memfd_create("configuration", MFD_CLOEXEC);
    bool is_written = fd >= 0 && write(fd, text->data, text->size) == (ssize_t)text->size;
    text_format(path, sizeof(path), "/proc/self/fd/%d", is_written ? fd : -1);
    int err = load(path, NULL, CONF_ELSEWHERE, conf, report);
    if (fd >= 0)
        close(fd);
    return err;
}

int conf_load_part(const char *path, const struct conf_part *part, struct conf **conf,
                   struct conf_report *report)
{
    return load(path, part, 0, conf, report);
}

void conf_free(struct conf *conf)
{
    if (conf == NULL)
        return;
    arena_close(&conf->arena);
    ephor__policy__free_unpacked(conf->settled, NULL);
    ephor__login_setup__free_unpacked(conf->local.login, NULL);
    shared_bytes_drop(conf->packed);
    free(conf->files.data);
    free(conf);
}

static struct conf_ssh *copy_ssh(struct arena *arena, const struct conf_local *local)
{
    struct conf_ssh *ssh = conf_arena_take(arena, (local->ssh_count + 1) * sizeof(*ssh));
    for (uint32_t i = 0; i < local->ssh_count; i++)
        ssh[i] = (struct conf_ssh){.node = conf_arena_text(arena, local->ssh[i].node),
                                   .key_path = conf_arena_text(arena, local->ssh[i].key_path),
                                   .jump = conf_arena_text(arena, local->ssh[i].jump),
                                   .known_hosts_path =
                                       conf_arena_text(arena, local->ssh[i].known_hosts_path)};
    return ssh;
}

static const char **copy_secrets(struct arena *arena, const struct conf_local *local)
{
    const char **paths = conf_arena_take(arena, (local->check_secret_count + 1) * sizeof(*paths));
    for (uint32_t i = 0; i < local->check_secret_count; i++)
        paths[i] = conf_arena_text(arena, local->check_secrets[i]);
    return paths;
}

void conf_settle(struct conf *conf)
{
    struct arena arena = {NULL};
    Ephor__Policy few = *conf->policy;
    Ephor__FileSet files = file_set_of(&conf->arena, &conf->doc);
    conf->files = file_set_compress(&files);
    few.n_services = few.n_members = few.n_checks = few.source.len = 0;
    conf->policy = conf->settled = message_copy(&few);
    PRE(conf->settled != NULL);
    conf->local.ssh = copy_ssh(&arena, &conf->local);
    conf->local.check_secrets = copy_secrets(&arena, &conf->local);
    struct conf_logo *logo = &conf->local.logo;
    if (logo->size > 0)
        logo->bytes = memcpy(conf_arena_take(&arena, logo->size), logo->bytes, logo->size);
    arena_close(&conf->arena);
    conf->arena = arena;
    conf->doc = (struct conf_doc){.arena = &conf->arena};
}

const ProtobufCBinaryData *conf_packed(const struct conf *conf)
{
    return &conf->packed->bytes;
}

const ProtobufCBinaryData *conf_files(const struct conf *conf)
{
    return &conf->files;
}

const struct shared_bytes *conf_shared(const struct conf *conf)
{
    return conf->packed;
}

void conf_share(struct conf *conf, struct shared_bytes *policy)
{
    if (!shared_bytes_equal(conf->packed, policy))
        return;
    shared_bytes_drop(conf->packed);
    conf->packed = shared_bytes_keep(policy);
}

const Ephor__Policy *conf_policy(const struct conf *conf)
{
    POST(conf->policy != NULL);
    return conf->policy;
}

const struct conf_local *conf_local(const struct conf *conf)
{
    return &conf->local;
}
