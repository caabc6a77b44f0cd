/* ephor-discover: reads a SourceQuestion from standard input, and prints the SourceAnswer. */
#include "orchestrator/base/contract.h"
#include "orchestrator/base/mask.h"
#include "orchestrator/discovery/source_query.h"
#include "orchestrator/discovery/types.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/sys/process/exec.h"
#include "orchestrator/sys/process/program.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>

enum { MEMORY_MAX = 1 << 30 };

static void confine(void)
{
    signal(SIGPIPE, SIG_IGN);
    prctl(PR_SET_PDEATHSIG, SIGTERM, 0, 0, 0);
#ifndef __SANITIZE_ADDRESS__ /* Its shadow memory would count. */
    prctl(PR_SET_DUMPABLE, 0, 0, 0, 0);
    setrlimit(RLIMIT_DATA, &(struct rlimit){MEMORY_MAX, MEMORY_MAX});
#endif
}

static Ephor__SourceQuestion *read_question(void)
{
    uint8_t *bytes = malloc(EXEC_INPUT_MAX);
    PRE(bytes != NULL);
    size_t size = fread(bytes, 1, EXEC_INPUT_MAX, stdin);
    Ephor__SourceQuestion *question = ephor__source_question__unpack(NULL, size, bytes);
    free(bytes);
    return question;
}

static int read_source(struct reading *reading, struct errbuf *e)
{
    static const struct {
        const char *name;
        source_read_fn *read;
    } types[] = {
#define ROW(name) {#name, source_read_##name},
        SOURCE_TYPE_LIST(ROW)
#undef ROW
    };
    const Ephor__Source *source = reading->source;
    if (source->secret_file[0] != '\0' && reading->secret[0] == '\0')
        return err_set(e, ERR_NOT_FOUND, "%s is empty or was not read; fix it and reload ephord",
                       source->secret_file);
    for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++)
        if (strcmp(types[i].name, source->type) == 0)
            return types[i].read(reading, e);
    return err_set(e, ERR_UNSUPPORTED, "unknown type '%s'; upgrade this controller", source->type);
}

static int find_targets(struct reading *reading, Ephor__SourceAnswer *answer, struct errbuf *e)
{
    targets_init(&reading->targets, reading->source, reading->labels_max);
    reading_set_deadline(reading, 0);
    int err = read_source(reading, e);
    answer->version = reading->version;
    answer->is_partial = reading->is_partial;
    if (err != ERR_OK)
        return err;
    reading_resolve_hosts(reading);
    err = targets_finish(&reading->targets, answer, e);
    if (err == ERR_OK && ephor__source_answer__get_packed_size(answer) > SOURCE_ANSWER_MAX)
        return err_set(e, ERR_LIMIT, "its targets and labels exceed %d MiB",
                       SOURCE_ANSWER_MAX >> 20);
    return err;
}

int main(int argc, char **argv)
{
    Ephor__SourceAnswer answer = EPHOR__SOURCE_ANSWER__INIT;
    char problem[LINE_SIZE];
    struct errbuf e = {.text = "it cannot be read"};
    confine();
    const Ephor__SourceQuestion *question =
        argc > 1 || isatty(STDIN_FILENO) ? NULL : read_question();
    if (question == NULL || question->source == NULL) {
        fprintf(stderr, "%s: only ephord starts this; try: ephorctl discover --dry-run\n", argv[0]);
        _exit(PROGRAM_USAGE);
    }
    const ProtobufCBinaryData *secret = &question->secret;
    struct reading reading = {
        .source = question->source,
        .secret = secret->len > 0 ? strndup((const char *)secret->data, secret->len) : "",
        .previous_version = question->version,
        .labels_max = question->labels_max > 0 ? question->labels_max : EARLIER_LABELS_MAX,
        .loop = loop_new()};
    PRE(reading.secret != NULL && reading.loop != NULL);
    mask_add_lines(reading.secret);
    if (find_targets(&reading, &answer, &e) != ERR_OK) {
        mask_sanitize(problem, sizeof(problem), e.text, strlen(e.text));
        for (char *at = problem; (at = strpbrk(at, "\n\t")) != NULL;)
            *at = ' ';
        answer.problem = problem;
        answer.n_targets = answer.n_empty_groups = 0;
    }
    ProtobufCBinaryData bytes = message_to_bytes(&answer);
    bool is_written = fwrite(bytes.data, 1, bytes.len, stdout) == bytes.len && fflush(stdout) == 0;
    _exit(is_written ? 0 : 1); /* exit() would wait for threads that hang in the resolver. */
}
