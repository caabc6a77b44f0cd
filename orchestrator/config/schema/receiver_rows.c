/* The settings of the receivers of notifications. */
#include "orchestrator/config/schema/rows.h"

#include "orchestrator/machine/hours.h"
#include "orchestrator/machine/notifications.h"
#include "orchestrator/proto/ephor.pb-c.h"

const struct conf_row conf_receiver_rows[] = {
    {.path = "receivers",
     .type = CONF_TYPE_MAP,
     .max = RECEIVERS_MAX,
     .help = "Recipients of notifications. See notifications.md."},
    CHOICE("receivers.*.type",
           ENUM4("email", EPHOR__RECEIVER_KIND__EMAIL, "webhook", EPHOR__RECEIVER_KIND__WEBHOOK,
                 "command", EPHOR__RECEIVER_KIND__COMMAND, "alertmanager",
                 EPHOR__RECEIVER_KIND__ALERTMANAGER),
           .fallback = "\"email\"", FIELD(Receiver, kind),
           .help = "How notifications are delivered."),
    ARRAY("receivers.*.to", TEXT, 50, .fallback = "[]",
          .help = "E-mail addresses. Required for type email."),
    TEXT("receivers.*.from", TEXT, HOST_MAX, .fallback = "\"\"", FIELD(Receiver, from),
         .help = "Sender address of e-mails. \"\": ephor at the controller's host name."),
    TEXT("receivers.*.server", TEXT, TEXT_MAX, .flags = CONF_NO_EMPTY,
         .fallback = "\"smtp://127.0.0.1:25\"",
         .help = "Mail server, smtp://HOST:PORT or smtps://HOST:PORT."),
    TEXT("receivers.*.url", TEXT, TEXT_MAX, .fallback = "\"\"",
         .help = "URL of the webhook or Alertmanager, http or https. Required for type "
                 "alertmanager, and for type webhook unless the secret file contains it."),
    TEXT("receivers.*.template", WORD, 1023, .flags = CONF_NO_EMPTY, .fallback = "\"generic\"",
         .help = "Format of webhook requests: the name of an included template, or the path of "
                 "your own."),
    ARRAY("receivers.*.command", WORD, WORDS_MAX, .fallback = "[]",
          .help = "Program, with its full path, and its arguments. Required for type command."),
    TEXT("receivers.*.secret", PATH, 1023, .fallback = "\"\"", FIELD(Receiver, secret),
         .help = "File with credentials such as user, password or token, one name=value per "
                 "line, mode 0600. Every controller needs it. \"\": none."),
    DURATION("receivers.*.timeout", SECOND, 10 * MINUTE, .fallback = "\"30s\"",
             FIELD(Receiver, timeout_ms),
             .help = "Time limit for a delivery. After that it has failed and is repeated."),
    CHOICE("receivers.*.severity", "warning|critical", .fallback = "\"warning\"",
           .help = "Lowest severity that triggers a notification."),
    DURATION("receivers.*.after", 0, 7 * DAY, .fallback = "\"30s\"", FIELD(Receiver, after_ms),
             .help = "How long a problem must last before this receiver is notified. Use a longer "
                     "time for escalations: the receiver is then only notified of problems that "
                     "are not acknowledged by that time."),
    DURATION("receivers.*.group_wait", 0, DAY, .fallback = "\"30s\"",
             FIELD(Receiver, group_wait_ms),
             .help = "Minimum time between two messages. Problems that occur in this time are "
                     "combined into one."),
    CHOICE("receivers.*.acknowledged", ENUM2("critical", false, "none", true),
           .fallback = "\"critical\"", FIELD(Receiver, ignores_worse),
           .help = "Notifications about acknowledged problems. \"critical\": only if the problem "
                   "becomes critical, or another check fails, after the acknowledgement. \"none\": "
                   "never."),
    BOOL("receivers.*.moves", .fallback = "false", FIELD(Receiver, moves),
         .help = "If true, the receiver is also notified when a service has moved to another node, "
                 "automatically or by request."),
    BOOL("receivers.*.pager", .fallback = "false", FIELD(Receiver, pager),
         .help = "If true, a webhook or command also gets acknowledgements, a new incident when a "
                 "problem becomes worse, and a recovery for each incident. Set it for a program "
                 "that alerts only for an incident that is not open yet. The template "
                 "\"pagerduty\" implies it."),
    DURATION("receivers.*.repeat", 0, 7 * DAY,
             .help = "Interval of reminders while a problem lasts. 0s: none. The default is 4h, "
                     "but 1m for an Alertmanager, because it forgets alerts that are not "
                     "repeated."),
    ARRAY("receivers.*.hours", HOURS, HOURS_MAX, .fallback = "[]",
          .help =
              "Hours in which notifications are sent, in the time zone of the controllers. "
              "Problems that still exist when these hours begin are reported then. []: always."),
    ARRAY(
        "receivers.*.select", SELECTOR, SELECTORS_MAX, .fallback = "[]",
        .help =
            "Selectors for the labels of services and nodes that this receiver is notified about. "
            "[]: all. Problems of Ephor itself go to all receivers. But while a receiver with the "
            "selector \"ephor=itself\" can be notified, other receivers with selectors get only "
            "those of them that are critical, stop their checks, or concern their objects."),
    END,
};
