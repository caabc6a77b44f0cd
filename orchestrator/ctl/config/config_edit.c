/* ephorctl config pull and edit. Both begin with the cluster's files. A change is applied from this
 * controller's disk like any other, because ephord reads secret files only if its own file names
 * them. */
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/config/applied_files.h"
#include "orchestrator/ctl/setup/system.h"
#include "orchestrator/machine/policy/policy_message.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define DRAFT_DIR ".drafts" /* Patterns of `include` do not match hidden names. */

/* Returns false if the file does not load. */
static bool find_digest(const char *main, char digest[DIGEST_SIZE])
{
    struct conf_report report;
    struct conf *conf = NULL;
    conf_report_init(&report);
    if (conf_load(main, &conf, &report) == ERR_OK)
        policy_digest(conf_packed(conf), digest);
    bool is_loaded = conf != NULL;
    conf_free(conf);
    conf_report_close(&report);
    return is_loaded;
}

/* Stale files could undo a change of the cluster, so this needs a leader. */
static int open_cluster(const struct ctl *ctl, json_t **daemon, struct applied_files *files)
{
    struct ctl reading = *ctl;
    reading.is_consistent = true;
    reading.patience_ms = ELECTION_MS;
    *files = (struct applied_files){.set = NULL};
    *daemon = NULL;
    int code = ctl_get(&reading, "/api/v1/config", daemon);
    if (code == CTL_OK && json_text(*daemon, "path")[0] != '/') {
        out_error("ephord reads '%s', which is not an absolute path", json_text(*daemon, "path"));
        return CTL_FAILED;
    }
    return code == CTL_OK ? applied_files_fetch(&reading, files) : code;
}

/* A text that is made from the policy has no comments. */
static bool is_better_here(const struct applied_files *files, const char *main)
{
    char digest[DIGEST_SIZE];
    return files->is_generated && find_digest(main, digest) &&
           digest_matches(digest, files->digest);
}

/* Applying the active policy makes ephord read the keys and secret files that it names. */
static int pull(const struct ctl *ctl, const struct applied_files *files, const char *main,
                size_t *count)
{
    char digest[DIGEST_SIZE];
    struct ctl applying = *ctl;
    int code = is_better_here(files, main) ? CTL_OK : applied_files_write(ctl, files, main, count);
    if (code != CTL_OK)
        return code;
    if (files->is_generated && *count > 0)
        fputs("No controller has stored its files, so this one was made from the active policy.\n",
              stderr);
    if (!find_digest(main, digest) || !digest_matches(digest, files->digest)) {
        out_error("the files give another policy here than the active one, and were not applied: "
                  "see 'ephorctl config diff'. Compare the group quorum, paths, and files outside "
                  "the directory of %s",
                  main);
        return CTL_FAILED;
    }
    applying.operand_count = 1;
    applying.is_quiet = true;
    return apply_config_on(&applying, files->digest, NULL);
}

int pull_config(const struct ctl *ctl)
{
    struct applied_files files;
    json_t *daemon;
    size_t count = 0;
    int code = open_cluster(ctl, &daemon, &files);
    if (code == CTL_OK)
        code = pull(ctl, &files, json_text(daemon, "path"), &count);
    if (code == CTL_OK && count == 0 && !ctl->is_json)
        puts("The files here were up to date.");
    applied_files_close(&files);
    json_decref(daemon);
    return code;
}

static bool has_recent_policy(const json_t *daemon)
{
    char digest[DIGEST_SIZE];
    if (find_digest(json_text(daemon, "path"), digest))
        FOR_EACH_JSON (policy, json_object_get(daemon, "history"))
            if (digest_matches(digest, json_text(policy, "digest")))
                return true;
    return false;
}

void pull_config_if_unedited(const struct ctl *ctl)
{
    struct applied_files files = {.set = NULL};
    struct errbuf e;
    char digest[DIGEST_SIZE];
    size_t count;
    json_t *daemon = ctl_ask(ctl, "/api/v1/config", ELECTION_MS, &e);
    const char *main = json_text(daemon, "path");
    if (main[0] == '/' && find_digest(main, digest) &&
        !digest_matches(digest, json_text(daemon, "digest")) && has_recent_policy(daemon) &&
        applied_files_fetch(ctl, &files) == CTL_OK && !files.is_generated)
        applied_files_write(ctl, &files, main, &count);
    applied_files_close(&files);
    json_decref(daemon);
}

/* ---------------------------------------------------------------- edit */

struct edit {
    const char *main;
    char path[PATH_MAX], draft[PATH_MAX];
    struct buf old, fresh;
    bool is_new, is_in_place;
};

static int refuse_own_edits(const json_t *daemon)
{
    if (has_recent_policy(daemon))
        return CTL_OK;
    out_error("the files here contain none of the recent policies, and may have edits: see "
              "'ephorctl config diff', then keep them with 'ephorctl config apply' or drop them "
              "with 'ephorctl config pull'");
    return CTL_REFUSED;
}

static bool choose_file(const struct ctl *ctl, struct edit *edit)
{
    char name[PATH_MAX];
    size_t prefix = (size_t)(basename(edit->main) - edit->main);
    const char *wanted = ctl->operand_count > 1 ? ctl->operands[1] : basename(edit->main);
    wanted += strncmp(wanted, edit->main, prefix) == 0 ? prefix : 0;
    if (!conf_is_shared_name(wanted)) {
        out_error("name a file below %.*s, such as " CONF_PARTS_DIR "/web.conf", (int)prefix,
                  edit->main);
        return false;
    }
    system_sibling(edit->path, edit->main, wanted);
    text_format(name, sizeof(name), DRAFT_DIR "/%d-%s", (int)getpid(), basename(wanted));
    system_sibling(edit->draft, edit->main, name);
    return true;
}

/* The variable may have options, so a shell splits it, as for git and sudoedit. */
static bool run_editor(const char *path)
{
    static const char script[] =
        "eval \"exec ${VISUAL:-${EDITOR:-$(command -v editor || echo vi)}}\" '\"$1\"'";
    const char *argv[] = {"sh", "-c", script, "sh", path, NULL};
    if (system_run(argv, SYSTEM_LOUD) == 0)
        return true;
    out_error("the editor has failed; the variable EDITOR names another one");
    return false;
}

static bool is_valid(const struct ctl *ctl, const struct edit *edit)
{
    const struct conf_part part = {.path = edit->draft, .place = edit->path};
    struct conf_report report;
    struct conf *conf = NULL;
    conf_report_init(&report);
    bool is_loaded = conf_load_part(edit->main, &part, &conf, &report) == ERR_OK;
    if (!is_loaded)
        report_config(ctl, edit->main, NULL, &report);
    conf_free(conf);
    conf_report_close(&report);
    return is_loaded;
}

static bool is_unchanged(const struct edit *edit)
{
    return edit->old.size == edit->fresh.size &&
           memcmp(buf_string(&edit->old), buf_string(&edit->fresh), edit->old.size) == 0;
}

static int write_draft(const struct ctl *ctl, struct edit *edit)
{
    struct errbuf e;
    edit->is_new = access(edit->path, F_OK) != 0;
    int err = edit->is_new ? ERR_OK : file_read(edit->path, &system_bytes, &edit->old, &e);
    if (err == ERR_OK)
        err = system_create(edit->draft, 0600, &edit->old, &e);
    while (err == ERR_OK) {
        bool has_edited = run_editor(edit->draft);
        file_close(&edit->fresh);
        err = file_read(edit->draft, &system_bytes, &edit->fresh, &e);
        if (err == ERR_OK && has_edited && (is_unchanged(edit) || is_valid(ctl, edit)))
            return CTL_OK;
        if (err == ERR_OK && (!has_edited || ctl->says_yes || !isatty(STDIN_FILENO) ||
                              !ask_yes(ctl, "Edit it again?")))
            return CTL_FAILED;
    }
    out_error("%s", e.text);
    return CTL_FAILED;
}

static int refuse_if_overtaken(const struct ctl *ctl, const struct applied_files *base)
{
    struct applied_files files;
    json_t *daemon;
    int code = open_cluster(ctl, &daemon, &files);
    if (code == CTL_OK && !applied_files_are_same(base, &files)) {
        out_error("someone has changed the configuration in the meantime: repeat this command");
        code = CTL_REFUSED;
    }
    applied_files_close(&files);
    json_decref(daemon);
    return code;
}

/* A new file is as private as the main one. */
static bool put_in_place(void *data)
{
    struct edit *edit = data;
    struct errbuf e;
    struct stat main;
    mode_t mode = stat(edit->main, &main) == 0 ? main.st_mode & 0666 : 0600;
    edit->is_in_place = (edit->is_new ? system_create(edit->path, mode, &edit->fresh, &e)
                                      : system_replace(edit->path, &edit->fresh, &e)) == ERR_OK;
    if (!edit->is_in_place)
        out_error("%s", e.text);
    return edit->is_in_place;
}

/* The draft is based on the active policy, so whatever it undoes is meant. */
static int apply_draft(const struct ctl *ctl, struct edit *edit, const char *base)
{
    const struct conf_part part = {.path = edit->draft, .place = edit->path};
    struct ctl applying = *ctl;
    struct errbuf e;
    applying.operand_count = 1;
    applying.overwrites = true;
    int code = apply_config_on(&applying, base, &(struct config_draft){&part, put_in_place, edit});
    if (code == CTL_OK || !edit->is_in_place)
        return code;
    if (edit->is_new)
        unlink(edit->path);
    else if (system_replace(edit->path, &edit->old, &e) != ERR_OK)
        out_error("%s", e.text);
    return code;
}

static int edit_file(const struct ctl *ctl, struct edit *edit, const struct applied_files *files)
{
    char dir[PATH_MAX];
    int code = write_draft(ctl, edit);
    if (code == CTL_OK && is_unchanged(edit))
        puts("The file was not changed.");
    else if (code == CTL_OK && (code = refuse_if_overtaken(ctl, files)) == CTL_OK)
        code = apply_draft(ctl, edit, files->digest);
    if (code == CTL_OK || is_unchanged(edit))
        unlink(edit->draft);
    else if (access(edit->draft, F_OK) == 0)
        fprintf(stderr, "Your text is in %s\n", edit->draft);
    rmdir(system_sibling(dir, edit->main, DRAFT_DIR));
    return code;
}

int edit_config(const struct ctl *ctl)
{
    struct applied_files files;
    struct edit edit = {.main = NULL};
    json_t *daemon;
    size_t count;
    if (getenv("VISUAL") == NULL && getenv("EDITOR") == NULL && !isatty(STDIN_FILENO)) {
        out_error("there is no terminal for an editor: name a program in the variable EDITOR, or "
                  "use 'ephorctl config pull' and 'ephorctl config apply'");
        return CTL_FAILED;
    }
    int code = open_cluster(ctl, &daemon, &files);
    edit.main = json_text(daemon, "path");
    if (code == CTL_OK)
        code = choose_file(ctl, &edit) ? refuse_own_edits(daemon) : CTL_USAGE;
    if (code == CTL_OK && !is_better_here(&files, edit.main))
        code = applied_files_write(ctl, &files, edit.main, &count);
    if (code == CTL_OK)
        code = edit_file(ctl, &edit, &files);
    file_close(&edit.old);
    file_close(&edit.fresh);
    applied_files_close(&files);
    json_decref(daemon);
    return code;
}
