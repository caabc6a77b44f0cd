# What ephord answers over HTTP. tests/ctl/test_api.py asks each path here and compares; a new path of
# orchestrator/status/api/route_list.h has to be here too, unless it is a page. For people: doc/api.md.
openapi: 3.1.0
info:
  title: Ephor
  version: "1"
  license: {name: Apache-2.0, identifier: Apache-2.0}
  description: >-
    Every controller serves the same API. New keys may be added at any time: ignore those that you do not know. Times
    are in RFC 3339 format, in UTC, or null.
servers:
  - url: http://127.0.0.1:7480
security:
  - {}
  - token: []
  - password: []
  - session: []
  - plain_session: []
  - {proxy_secret: [], proxy_user: []}
tags:
  - {name: state, description: Read the state}
  - {name: act, description: Actions of operators; require the role operate}
  - {name: admin, description: Changes of the cluster and its configuration; require the role admin}
  - {name: machines, description: 'For load balancers, monitoring and badges'}
  - {name: browsers, description: 'Logins, links and the forms of the page. A POST needs Sec-Fetch-Site or Origin of the same origin'}

paths:
  /api/v1/status:
    parameters:
      - {name: about, in: query, schema: {type: string}, example: web, description: "Only the services, nodes, checks and problems that are related to this service, node, address or check"}
      - {name: silences, in: query, schema: {type: integer, minimum: 1, maximum: 1000}, example: 20, description: At most this number of acknowledgements and downtimes}
      - {name: rows, in: query, schema: {type: integer, minimum: 1, maximum: 1000}, example: 20, description: "Short form: at most this number of services and nodes that are not ok, the worst first, and as many that are ok; no checks"}
    get:
      tags: [state]
      summary: The whole state
      parameters: &state
        - {$ref: '#/components/parameters/consistent'}
        - {$ref: '#/components/parameters/index'}
        - {$ref: '#/components/parameters/wait'}
        - {$ref: '#/components/parameters/tag'}
      responses:
        '200': {description: The state, headers: &told {X-Ephor-Leader: {$ref: '#/components/headers/leader'}, X-Ephor-Applied-Index: {$ref: '#/components/headers/index'}, ETag: {$ref: '#/components/headers/tag'}}, content: {application/json: {schema: {$ref: '#/components/schemas/Status'}}}}
        '304': &same {description: Not modified}
        default: &error {description: An error, content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}}
  /api/v1/services/{service}:
    parameters: [{$ref: '#/components/parameters/service'}]
    get:
      tags: [state]
      summary: One service, as in the status
      parameters: *state
      responses:
        '200': {description: The service, headers: *told, content: {application/json: {schema: {$ref: '#/components/schemas/Service'}}}}
        '304': *same
        default: *error
  /api/v1/nodes/{node}:
    parameters: [{$ref: '#/components/parameters/node'}]
    get:
      tags: [state]
      summary: One node, as in the status
      parameters: *state
      responses:
        '200': {description: The node, headers: *told, content: {application/json: {schema: {$ref: '#/components/schemas/Node'}}}}
        '304': *same
        default: *error
  /api/v1/checks/{check}:
    parameters:
      - {name: check, in: path, required: true, schema: {type: string}, example: web/n1/http, description: The id of the check; slashes need no encoding}
    get:
      tags: [state]
      summary: One check, as in the status
      parameters: *state
      responses:
        '200': {description: The check, headers: *told, content: {application/json: {schema: {$ref: '#/components/schemas/Check'}}}}
        '304': *same
        default: *error
  /api/v1/why:
    get:
      tags: [state]
      summary: The rules that decide about a service; or the recorded state of an object at a given time
      parameters:
        - {name: service, in: query, schema: {type: string}, example: web}
        - {name: at, in: query, schema: {type: string}, description: 'A time such as 2026-11-23T10:00:00Z: the last line of each kind before it'}
        - {name: object, in: query, schema: {type: string}, description: 'With at: a service, node, VIP or check'}
        - {$ref: '#/components/parameters/consistent'}
      responses:
        '200': {description: 'The rules in the order of their evaluation; with at, lines of the journal', content: {application/json: {schema: {anyOf: [{$ref: '#/components/schemas/Why'}, {type: object, required: [at, service, begins, lines], properties: {truncated: {type: boolean, description: Present if older lines are omitted}, lines: {type: array, items: {$ref: '#/components/schemas/Line'}}}}]}}}}
        default: *error
  /api/v1/simulate:
    get:
      tags: [state]
      summary: What Ephor would do if something failed
      description: Requires a token over the network. At least one of the lists is required.
      security: &needed [{token: []}, {session: []}, {plain_session: []}, {proxy_secret: [], proxy_user: []}]
      parameters:
        - {name: down, in: query, schema: {type: string}, example: n1, description: 'Nodes, site/SITE or link/SITE/SITE that are down, separated by commas'}
        - {name: fail, in: query, schema: {type: string}, description: Services that fail, as SERVICE or SERVICE@NODE}
        - {name: stuck, in: query, schema: {type: string}, description: Nodes that respond but carry out no command}
        - {name: maintenance, in: query, schema: {type: string}, description: Nodes or site/SITE that are put into maintenance}
        - {name: return, in: query, schema: {type: string}, description: 'Sites whose drain ends, as site/SITE'}
        - {name: restart, in: query, schema: {type: string}, description: 'Services that an operator restarts, as SERVICE or SERVICE@NODE'}
        - {name: stop, in: query, schema: {type: string}, description: Services that an operator stops}
        - {name: start, in: query, schema: {type: string}, description: Services whose stop an operator ends}
        - {name: failover, in: query, schema: {type: string}, description: 'Services that are moved, as SERVICE or SERVICE@NODE'}
        - {name: stopped, in: query, schema: {type: string, enum: ['0', '1'], default: '1'}, description: 'As in the request /api/v1/failover'}
        - {name: allow_outage, in: query, schema: {type: string, enum: ['0', '1']}, description: 'As in the request /api/v1/maintenance'}
        - {name: restart_helps, in: query, schema: {type: string, enum: ['0', '1']}}
      responses:
        '200': {description: The predicted journal, content: {application/json: {schema: {$ref: '#/components/schemas/Forecast'}}}}
        default: *error
  /api/v1/journal:
    get:
      tags: [state]
      summary: The journal, newest line last
      parameters:
        - {name: count, in: query, schema: {type: integer, minimum: 0, maximum: 2000, default: 100}}
        - {name: object, in: query, schema: {type: string}, description: Only lines about this object}
        - {name: to, in: query, schema: {type: string}, description: 'Only lines before this time, such as 2026-11-23T10:00:00Z'}
        - {$ref: '#/components/parameters/consistent'}
        - {$ref: '#/components/parameters/index'}
        - {$ref: '#/components/parameters/wait'}
      responses:
        '200': {description: Lines, headers: *told, content: {application/json: {schema: {type: object, required: [lines], properties: {lines: {type: array, items: {$ref: '#/components/schemas/Line'}}}}}}}
        '304': *same
        default: *error
  /api/v1/incidents:
    get:
      tags: [state]
      summary: Failures of services and their outcomes, as far back as the journal is kept
      parameters:
        - {name: number, in: query, schema: {type: integer, minimum: 1}, description: 'Only this incident, with its timeline'}
        - {$ref: '#/components/parameters/consistent'}
        - {$ref: '#/components/parameters/index'}
        - {$ref: '#/components/parameters/wait'}
      responses:
        '200': {description: Incidents, headers: *told, content: {application/json: {schema: {type: object, required: [incidents], properties: {incidents: {type: array, items: {type: object, required: [number, service, began, decided, over, cause, end], properties: {timeline: {type: array, items: {$ref: '#/components/schemas/Line'}}}}}}}}}}
        '304': *same
        default: *error
  /api/v1/announcements:
    get:
      tags: [state]
      summary: Incidents and maintenance on the public page, newest first, each with its newest update
      parameters:
        - {$ref: '#/components/parameters/consistent'}
        - {$ref: '#/components/parameters/index'}
        - {$ref: '#/components/parameters/wait'}
      responses:
        '200': {description: Announcements, content: {application/json: {schema: {type: object, required: [announcements], properties: {announcements: {type: array, items: {type: object, required: [number, kind, state, ended, title, text, updated, from, until, services]}}}}}}}
        default: *error
  /api/v1/history:
    get:
      tags: [state]
      summary: Changes of state and journal lines that this controller has recorded
      parameters:
        - {name: from, in: query, schema: {type: string}, description: 'A time such as 2026-11-23T10:00:00Z, or a date'}
        - {name: to, in: query, schema: {type: string}}
        - {name: object, in: query, schema: {type: string}, description: Only this object}
        - {name: count, in: query, schema: {type: integer, minimum: 1, maximum: 2000, default: 100}}
      responses:
        '200': {description: Changes and lines, content: {application/json: {schema: {type: object, required: [from, to, watched_ms, changes, lines], properties: {changes: {type: array, items: {type: object, required: [at, kind, object, state, planned, holder], properties: {failing_percent: {type: integer, description: Only while it serves partly}}}}, lines: {type: array, items: {$ref: '#/components/schemas/Line'}}}}}}}
        default: *error
  /api/v1/series:
    get:
      tags: [state]
      summary: Response times and performance data that this controller has recorded
      description: Exactly one of check, service and node is required. A response has at most 100 checks and 64 graphs.
      parameters:
        - {name: check, in: query, schema: {type: string}, description: 'A check such as web/n1/http'}
        - {name: service, in: query, schema: {type: string}, example: web, description: The checks of its members and addresses}
        - {name: node, in: query, schema: {type: string}, description: Its checks and those of its members}
        - {name: range, in: query, schema: {type: string, enum: [1h, 6h, 24h, 7d, 30d, 1y], default: 6h}}
        - {name: until, in: query, schema: {type: string}, description: 'The end of the range, such as 2026-11-23T10:00:00Z; by default now'}
        - {name: graph, in: query, schema: {type: string}, description: Only the series with this value of "graph"}
        - {name: format, in: query, schema: {type: string, enum: [json, csv], default: json}, description: 'csv has the columns at, check, label, unit, min, avg and max'}
      responses:
        '200':
          description: A point covers step_ms from its time on; steps without values are omitted. A threshold's null is infinity.
          content:
            application/json:
              schema:
                type: object
                required: [from, to, step_ms, complete, series, failovers]
                properties:
                  series:
                    type: array
                    items:
                      type: object
                      required: [check, label, unit, graph, warning, critical, points]
                      properties:
                        warning: &threshold {type: [object, 'null'], required: [start, end, inside]}
                        critical: *threshold
                        points: {type: array, items: {type: object, required: [at, min, avg, max]}}
                  failovers: {type: array, items: {type: object, required: [at, service, from, to]}}
        default: *error
  /api/v1/availability:
    get:
      tags: [state]
      summary: Availability of services or nodes in a period
      parameters:
        - {name: period, in: query, schema: {type: string, default: 30d}, description: 'A duration such as 30d, or a month such as 2026-11'}
        - {name: from, in: query, schema: {type: string}}
        - {name: to, in: query, schema: {type: string}}
        - {name: service, in: query, schema: {type: string}}
        - {name: kind, in: query, schema: {type: string, enum: [service, node], default: service}, description: 'What to list without a name; sites and hosts are nodes'}
        - {name: after, in: query, schema: {type: string}, description: 'Only those after this one: the value of "next" in the previous response, if that was not complete'}
      responses:
        '200': {description: 'The availability, relative to the monitored time, and the durations that it is calculated from', content: {application/json: {schema: {type: object, required: [from, to, watched_ms, objects, next, complete], properties: {objects: {type: array, items: {type: object, required: [kind, name, uptime, ok_ms, warning_ms, critical_ms, planned_ms, unknown_ms, not_watched_ms, outages, longest_outage_ms]}}}}}}}
        default: *error
  /api/v1/cluster:
    get:
      tags: [state]
      summary: The controllers, the leader, and the position of each controller in the log
      parameters: *state
      responses:
        '200': {description: The cluster, headers: *told, content: {application/json: {schema: {$ref: '#/components/schemas/Cluster'}}}}
        '304': *same
        default: *error
  /api/v1/config:
    get:
      tags: [state]
      summary: The active policy and earlier ones
      parameters: *state
      responses:
        '200': {description: Policies, headers: *told, content: {application/json: {schema: {$ref: '#/components/schemas/Config'}}}}
        '304': *same
        default: *error
  /api/v1/config/policy:
    get:
      tags: [state]
      summary: A policy in its binary form
      description: Requires the role operate, because it contains the arguments of plugins.
      security: *needed
      parameters:
        - {name: number, in: query, schema: {type: integer, minimum: 1}, description: 'By default the active policy'}
      responses:
        '200': {description: 'The message Policy of ephor.proto; beyond 32 MiB, packed and in a Zstandard frame', content: {application/x-protobuf: {}}}
        default: *error
  /api/v1/config/files:
    get:
      tags: [state]
      summary: The files of the active policy in their binary form, for ephorctl config pull
      description: Requires the role operate. Local settings are not part of them.
      security: *needed
      responses:
        '200': {description: 'The message StoredFiles of ephor.proto; only with the digest if no controller has stored them', content: {application/x-protobuf: {}}}
        default: *error
  /api/v1/config/state:
    get:
      tags: [state]
      summary: The shared state in its binary form, for the failure analysis of ephorctl
      description: Requires the role operate. The format changes between versions.
      security: *needed
      responses:
        '200': {description: 'The message Snapshot of ephor.proto, with the policy only if that has sources', content: {application/x-protobuf: {}}}
        default: *error
  /api/v1/tokens:
    get:
      tags: [admin]
      summary: The tokens that this controller knows, and those that the others accept
      security: *needed
      parameters:
        - {name: name, in: query, schema: {type: string}, description: "Of this controller's tokens, only those with this name or id"}
      responses:
        '200':
          description: Tokens without their secrets
          content:
            application/json:
              schema:
                type: object
                required: [file, stamp, url, obstacle, tokens, controllers]
                properties:
                  file: {type: string, description: The active http.tokens_file}
                  stamp: {type: string, description: Changes when a changed file has been read}
                  url: {type: string, description: The active http.url}
                  obstacle: {type: [string, 'null'], description: Why a revocation cannot reach the log now}
                  tokens: &tokens {type: array, items: {$ref: '#/components/schemas/Token'}}
                  shared: {type: array, description: 'The tokens of other controllers that work here; missing until all controllers share them', items: {type: object, required: [name, tokens], properties: {name: {type: string}, tokens: *tokens}}}
                  controllers: {type: array, items: {type: object, required: [name, connected, reported, complete, tokens], properties: {name: {type: string}, connected: {type: boolean}, reported: {type: boolean}, complete: {type: boolean, description: It has reported all its tokens}, tokens: *tokens}}}
        default: *error
  /api/v1/internals:
    get:
      tags: [state]
      summary: Memory, schedules and sizes of this controller; for debugging only, the format may change
      responses:
        '200': {description: Figures, content: {application/json: {schema: {type: object, required: [processes, checkers, log]}}}}
        default: *error
  /api/v1/prometheus/sd:
    get:
      tags: [machines]
      summary: Targets for Prometheus (http_sd_configs)
      parameters:
        - {name: role, in: query, schema: {enum: [controller, service], default: controller}}
        - {name: port, in: query, schema: {type: integer, minimum: 1, maximum: 65535}, description: 'Required with role=service: the port on which the members serve metrics'}
      responses:
        '200': {description: Targets, content: {application/json: {schema: {type: array, items: {type: object, required: [targets, labels], properties: {targets: {type: array, items: {type: string}}, labels: {type: object}}}}}}}
        default: *error
  /api/v1/discovery:
    get:
      tags: [machines]
      summary: The sources of discovered nodes
      responses:
        '200': {description: Sources, content: {application/json: {schema: {type: object, required: [sources], properties: {sources: {type: array, items: {$ref: '#/components/schemas/Source'}}}}}}}
        default: *error
  /api/v1/members:
    get:
      tags: [machines]
      summary: The healthy members of services, for Prometheus, Traefik and HAProxy
      description: Lists the members for which /service/NAME/member/NODE answers 200. The list is empty only if Ephor knows that there is none; without a leader or results, the status is 503.
      parameters:
        - {name: service, in: query, required: true, example: 'pool:80', schema: {type: string}, description: 'Up to 1000 of NAME or NAME:PORT, separated by commas. The default is the port of each discovered node; those without one are omitted'}
        - {name: format, in: query, schema: {enum: [prometheus, traefik, haproxy], default: prometheus}, description: 'Targets for http_sd_configs, services for the HTTP provider, or backend sections as text, with weights by capacity'}
        - {name: scheme, in: query, schema: {enum: [http, https, h2c, tcp], default: http}, description: How Traefik connects to the members}
      responses:
        '200': {description: Members, content: {application/json: {schema: {type: [array, object]}}, text/plain: {x-query: format=haproxy}}}
        default: *error
  /api/v1/openapi.yaml:
    get:
      tags: [machines]
      summary: This description
      responses:
        '200': {description: OpenAPI, content: {application/yaml: {}}}

  /api/v1/failover:
    post:
      tags: [act]
      summary: Move a service
      security: *needed
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [service], properties: {service: {type: string}, node: {type: string, description: 'By default the best fit member'}, stopped: {type: boolean, default: true, description: 'A person declares that the service was stopped on the node in its field unconfirmed_stop, so that Ephor goes on if the stop fails again or cannot be sent. Automation must send false'}, accept_loss: {type: boolean, description: 'Promote a member of a replicated service although it lacks more than max_lag'}, reason: {type: string}}, additionalProperties: false}}}}
      responses: &done
        '200': {description: 'The request was recorded and is being carried out', content: {application/json: {schema: {$ref: '#/components/schemas/Accepted'}}}}
        '401': {description: 'The token is missing or wrong', content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}}
        '403': {description: The role of the token is not sufficient, content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}}
        '409': {description: 'Rejected, with the rule that prevents it', content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}}
        default: *error
  /api/v1/pause:
    post:
      tags: [act]
      summary: Pause automatic actions, for everything or for one object
      security: *needed
      requestBody: {content: {application/json: {schema: {type: object, properties: {object: {type: string, description: 'A service, a node, or a member SERVICE/NODE'}, for_ms: {$ref: '#/components/schemas/Span'}, reason: {type: string}}, additionalProperties: false}}}}
      responses: *done
  /api/v1/resume:
    post:
      tags: [act]
      summary: Resume automatic actions
      security: *needed
      requestBody: {content: {application/json: {schema: {type: object, properties: {object: {type: string}, accept_loss: {type: boolean}, reason: {type: string}}, additionalProperties: false}}}}
      responses: *done
  /api/v1/maintenance:
    post:
      tags: [act]
      summary: Start or end the maintenance of a node
      security: *needed
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [node, 'on'], properties: {node: {type: string, description: 'Or site/SITE, whose services return when the maintenance is ended'}, 'on': {type: boolean}, for_ms: {$ref: '#/components/schemas/Span'}, allow_outage: {type: boolean, description: 'Also if a service needs the node as a synchronous standby'}, reason: {type: string}}, additionalProperties: false}}}}
      responses: *done
  /api/v1/roll:
    get:
      tags: [state]
      summary: The newest rolling maintenance
      parameters: *state
      responses:
        '200': {description: 'The roll; null if there has been none', content: {application/json: {schema: {type: object, required: [roll], properties: {roll: {$ref: '#/components/schemas/Roll'}}}}}}
        default: *error
  /api/v1/roll/{action}:
    parameters:
      - {name: action, in: path, required: true, schema: {enum: [preview, start, pause, resume, retry, skip, cancel]}, example: pause}
    post:
      tags: [act]
      summary: Preview, start or change a rolling maintenance
      description: pause and cancel need the role operate, the others admin. preview takes the body of start and changes nothing. See ephorctl(8), ROLLING MAINTENANCE.
      security: *needed
      requestBody:
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                reason: {type: string}
                node: {type: string, description: 'Required by skip. The following fields are for start and preview'}
                command: {type: string, maxLength: 1000, description: 'Required; one line for /bin/sh, which roll.commands allows'}
                nodes: {type: array, items: {type: string}, description: 'Names, or selectors of labels; by default all nodes'}
                except: {type: array, items: {type: string}}
                reboot: {type: boolean, default: false}
                parallel: {type: integer, minimum: 1, maximum: 10000, default: 1}
                hours: {type: array, maxItems: 20, items: {type: string}}
                timeout_ms: {type: integer, minimum: 1000, default: 3600000}
                settle_ms: {type: integer, minimum: 0, default: 30000}
                stay: {type: boolean, default: false}
                allow_outage: {type: boolean, default: false}
      responses:
        '200': {description: 'It was accepted, or the preview', content: {application/json: {schema: {anyOf: [{$ref: '#/components/schemas/Accepted'}, {$ref: '#/components/schemas/RollPreview'}]}}}}
        default: *error
  /api/v1/fence:
    post:
      tags: [act]
      summary: Switch off a node, or confirm that it is off
      security: *needed
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [node, done], properties: {node: {type: string}, done: {type: boolean, description: 'Confirm that the node is off'}, reason: {type: string}}, additionalProperties: false}}}}
      responses: *done
  /api/v1/restart:
    post:
      tags: [act]
      summary: Restart a service on one node
      security: *needed
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [service], properties: {service: {type: string}, node: {type: string, description: By default the active one}, reason: {type: string}}, additionalProperties: false}}}}
      responses: *done
  /api/v1/stop:
    post:
      tags: [act]
      summary: Stop a service and all that require or follow it, and keep them stopped
      description: The field stop of each service shows the progress. A repeated request tries failed stops again at once.
      security: *needed
      requestBody: &stop {required: true, content: {application/json: {schema: {type: object, required: [service], properties: {service: {type: string}, reason: {type: string}}, additionalProperties: false}}}}
      responses: *done
  /api/v1/start:
    post:
      tags: [act]
      summary: End the stop of a service, and of all that were stopped with it
      description: The start has succeeded or failed when the field stop of the service is gone; its state then shows which.
      security: *needed
      requestBody: *stop
      responses: *done
  /api/v1/adopt:
    post:
      tags: [act]
      summary: Begin to take a service and its addresses over from Keepalived or Pacemaker
      description: The fields cutover and reason of the service show the progress and the next step.
      security: *needed
      requestBody: &cutover {required: true, content: {application/json: {schema: {type: object, required: [service], properties: {service: {type: string}, done: {type: boolean, default: false, description: 'A person vouches for the other program, as with --done of ephorctl'}, reason: {type: string}}, additionalProperties: false}}}}
      responses: *done
  /api/v1/hand-back:
    post:
      tags: [act]
      summary: Begin to return a service to Keepalived or Pacemaker, with its addresses in place
      security: *needed
      requestBody: *cutover
      responses: *done
  /api/v1/recheck:
    post:
      tags: [act]
      summary: Run the checks of an object now, and test the SSH logins of a node or member
      security: *needed
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [object], properties: {object: {type: string, description: 'A service, node, VIP, check, or SERVICE/NODE'}}, additionalProperties: false}}}}
      responses: *done
  /api/v1/discovery/accept:
    post:
      tags: [act]
      summary: Remove nodes that their source no longer lists
      security: *needed
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [source], properties: {source: {type: string}, nodes: {type: array, items: {type: string}, minItems: 1, maxItems: 1000, description: By default all that are absent}}, additionalProperties: false}}}}
      responses: *done
  /api/v1/acknowledge:
    post:
      tags: [act]
      summary: Acknowledge problems and their consequences, which stops their notifications until they are over
      description: Needs one of object, objects, or a filter (all, state, service, node, label), which chooses among the new problems.
      security: *needed
      requestBody: {required: true, content: {application/json: {schema: {type: object, properties: {object: {type: string, description: 'A service, node, VIP, check, controller, or SERVICE/NODE'}, objects: {type: array, items: {type: string}, minItems: 1, maxItems: 65536}, all: {type: boolean}, state: {type: string, description: 'Such as warning,unknown'}, service: {type: string, description: 'Names, separated by commas; * matches any characters'}, node: {type: string, description: Likewise}, label: {type: string, description: 'A selector for the labels of the service or the node'}, before_ms: {type: integer, description: 'Omit problems that began after this time, in milliseconds since 1970'}, 'on': {type: boolean, default: true}, for_ms: {$ref: '#/components/schemas/Span'}, reason: {type: string}}, additionalProperties: false}}}}
      responses: *done
  /api/v1/downtime:
    post:
      tags: [act]
      summary: Schedule a downtime, during which problems of the object cause no notifications
      security: *needed
      requestBody: {required: true, content: {application/json: {schema: {type: object, properties: {object: {type: string}, objects: {type: array, items: {type: string}, minItems: 1, maxItems: 65536, description: Instead of object}, label: {type: string, description: 'Instead of object, a selector of nodes and services, also of later ones; it is listed as the object "label SELECTOR"'}, hours: {type: string, description: 'Instead of from_ms and for_ms, for a recurring downtime, such as sun 02:00-04:00, fri 18:00-mon 06:00 or second tue; also needed to end it'}, zone: {type: string, default: UTC, description: 'Of the hours, such as Europe/Berlin'}, 'on': {type: boolean, default: true}, from_ms: {type: integer, description: 'Milliseconds since 1970; by default now'}, for_ms: {$ref: '#/components/schemas/Span'}, reason: {type: string}}, additionalProperties: false}}}}
      responses: *done
  /api/v1/announce:
    post:
      tags: [act]
      summary: Publish, update or remove an incident or maintenance on the public page
      description: Without number, a new announcement; it needs title and text, and is maintenance if it has for_ms. With number, an update, which needs text; omitted fields stay as they are.
      security: *needed
      requestBody: {required: true, content: {application/json: {schema: {type: object, properties: {number: {type: integer}, remove: {type: boolean}, title: {type: string, maxLength: 120}, text: {type: string, maxLength: 1000}, state: {enum: [investigating, identified, monitoring, scheduled, resolved]}, services: {type: array, items: {type: string}, description: Services in public.services}, from_ms: {type: integer, description: 'Start of maintenance in milliseconds since 1970; by default now'}, for_ms: {type: integer, description: Its duration}}, additionalProperties: false}}}}
      responses: *done
  /api/v1/notify/test:
    post:
      tags: [act]
      summary: Send a test notification to a receiver
      security: *needed
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [receiver], properties: {receiver: {type: string}}, additionalProperties: false}}}}
      responses:
        '200': {description: It was delivered, content: {application/json: {schema: {type: object, required: [accepted, message], properties: {accepted: {const: true}, message: {type: string}}}}}}
        default: *error
  /api/v1/passive:
    post:
      tags: [act]
      summary: Submit results of passive checks
      description: The content of http.passive_secret_file is also accepted as the token. A sender that repeats requests adds ?retries=1, and gets 503 while a checker starts. Beyond 1024 results the status is 413, and the error names the first line that was not taken. See checks.md in Ephor's documentation.
      security: *needed
      requestBody: {required: true, content: {text/plain: {schema: {type: string}}, application/json: {schema: {type: object}}}}
      responses:
        '200': {description: 'The number of accepted results, and why others were rejected', content: {application/json: {schema: {type: object, required: [taken, refused, why], properties: {taken: {type: integer}, refused: {type: integer}, why: {type: array, items: {type: string}}}}}}}
        default: *error
  /api/v1/command:
    post:
      tags: [act]
      summary: Execute one external command of Nagios, other than the result of a check
      description: from-nagios.md lists the commands.
      security: *needed
      requestBody: {required: true, content: {text/plain: {schema: {type: string}}}}
      responses: *done
  /api/v1/command-error:
    post:
      tags: [act]
      summary: Show an error of the command file as a problem of this controller for an hour; an empty body clears it
      security: *needed
      requestBody: {content: {text/plain: {schema: {type: string}}}}
      responses: *done
  /api/v1/config/apply:
    post:
      tags: [admin]
      summary: Apply the configuration file of this controller
      security: *needed
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [digest, replaces], properties: {digest: {type: string, description: Digest that the file must have}, replaces: {type: string, description: Digest that the active policy must have}, trial: {type: boolean}, force: {type: boolean, description: Skip the test of changed SSH logins}, overwrite: {type: boolean, description: Apply the file even if it undoes changes that were applied on other controllers}}, additionalProperties: false}}}}
      responses: *done
  /api/v1/config/rollback:
    post:
      tags: [admin]
      summary: Return to an earlier policy
      security: *needed
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [replaces], properties: {number: {type: integer, minimum: 1}, replaces: {type: string}, trial: {type: boolean}, force: {type: boolean, description: Skip the test of changed SSH logins}}, additionalProperties: false}}}}
      responses: *done
  /api/v1/cluster/add:
    post:
      tags: [admin]
      summary: Add a controller
      security: *needed
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [name, fingerprint], properties: {name: {type: string}, address: {type: string}, fingerprint: {type: string}, kind: {enum: [voter, learner, witness, observer]}, reason: {type: string}}, additionalProperties: false}}}}
      responses: &cluster_done
        '200': {description: Done, content: {application/json: {schema: {type: object}}}}
        default: *error
  /api/v1/cluster/remove:
    post: &of_a_controller
      tags: [admin]
      summary: Remove a controller
      security: *needed
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [name], properties: {name: {type: string}, reason: {type: string}}, additionalProperties: false}}}}
      responses: *cluster_done
  /api/v1/cluster/promote:
    post:
      <<: *of_a_controller
      summary: Give a learner a vote
  /api/v1/cluster/engine:
    post:
      <<: *of_a_controller
      summary: Switch the cluster to the engine of that name
  /api/v1/cluster/takeover:
    post:
      tags: [admin]
      summary: Let this controller of a pair go on without the other one; with accept_loss, also with the services that rule 46 holds
      security: *needed
      requestBody: {content: {application/json: {schema: {type: object, properties: {accept_loss: {type: boolean}, force: {type: boolean}, reason: {type: string}}, additionalProperties: false}}}}
      responses: *cluster_done
  /api/v1/cluster/clear-dropped:
    post:
      tags: [admin]
      summary: Clear the list of decisions that a controller of a pair has dropped
      security: *needed
      requestBody: {content: {application/json: {schema: {type: object, properties: {reason: {type: string}}, additionalProperties: false}}}}
      responses: *cluster_done
  /api/v1/cluster/tie-breaker:
    post:
      tags: [admin]
      summary: Set the gateway or the fence devices as the tie-breaker of a pair; with neither, remove it
      security: *needed
      requestBody: {content: {application/json: {schema: {type: object, properties: {gateway: {type: string}, fence: {type: boolean}, strict: {type: boolean}, reason: {type: string}}, additionalProperties: false}}}}
      responses: *cluster_done
  /api/v1/cluster/transfer:
    post:
      tags: [admin]
      summary: Transfer leadership to another controller
      security: *needed
      requestBody: {content: {application/json: {schema: {type: object, properties: {name: {type: string}, reason: {type: string}}, additionalProperties: false}}}}
      responses: *cluster_done

  /login:
    get:
      tags: [browsers]
      summary: Begin a login at the OpenID provider
      security: []
      parameters:
        - {name: back, in: query, schema: {type: string}, description: The path to return to}
        - {name: token, in: query, allowEmptyValue: true, schema: {type: string}, description: Make the browser ask for a token instead}
      responses:
        '303': &onward {description: Done, headers: {Location: {schema: {type: string}}}}
        '401': &refusal {description: 'Refused; a page if the client accepts HTML', content: {text/html: {}, application/json: {schema: {$ref: '#/components/schemas/Error'}}}}
        '404': *refusal
        default: *refusal
  /login/callback:
    get:
      tags: [browsers]
      summary: End a login, and set the cookie of the session
      description: Needs the cookie that /login has set.
      security: []
      parameters:
        - {name: state, in: query, required: true, schema: {type: string}}
        - {name: code, in: query, schema: {type: string}}
        - {name: error, in: query, schema: {type: string}}
      responses: {'303': *onward, '403': *refusal, '404': *refusal, default: *refusal}
  /logout:
    post:
      tags: [browsers]
      summary: End the session on all controllers
      responses: {'303': *onward, '403': *refusal, default: *refusal}
  /ack:
    get:
      tags: [browsers]
      summary: Show the problems of an acknowledgement link, and who has acknowledged them; changes nothing
      security: []
      parameters:
        - {name: link, in: query, schema: {type: string}, description: From the notification}
        - {name: done, in: query, allowEmptyValue: true, schema: {type: string}, description: Show the page that follows a confirmation}
      responses: {'200': {description: The page, content: {text/html: {}}}, '403': *refusal, '409': *refusal, default: *refusal}
  /ack/confirm:
    post:
      tags: [browsers]
      summary: Acknowledge the open problems of a link, which works once
      security: []
      requestBody: {required: true, content: {application/x-www-form-urlencoded: {schema: {type: object, required: [link], properties: {link: {type: string}, reason: {type: string}, for: {type: string, description: Such as 2h}, back: {type: string}}}}}}
      responses: {'303': {description: 'Done; if all were acknowledged before, nothing changes and it leads back to /ack'}, '403': *refusal, '409': *refusal, default: *refusal}
  /act:
    post:
      tags: [browsers]
      summary: Submit a form of the page; requires the role operate
      description: Further fields depend on the form. Programs use the paths below /api/v1.
      security: [{token: []}, {password: []}, {session: []}, {plain_session: []}, {proxy_secret: [], proxy_user: []}]
      requestBody: {required: true, content: {application/x-www-form-urlencoded: {schema: {type: object, required: [what], properties: {what: {type: string, description: 'The action, such as pause or downtime'}, back: {type: string, description: The path to return to}}}}}}
      responses: {'303': *onward, '401': *refusal, '403': *refusal, '409': *refusal, default: *refusal}

  /events:
    get:
      tags: [machines]
      summary: Follow events
      description: >-
        A stream of server-sent events, for clients that accept text/event-stream or set topic; others get a page. Clients
        that reconnect with Last-Event-ID receive all lines of the journal since then that are still in memory.
      parameters:
        - {name: topic, in: query, schema: {enum: [journal]}, example: journal, description: 'Only the journal, without parts of a page'}
        - {name: page, in: query, schema: {type: string, default: /}, description: Send the changed parts of this page}
        - {name: Last-Event-ID, in: header, schema: {type: string}, description: The id of the last line that the client received}
      responses:
        '200':
          description: An endless stream. x-events describes the data of each kind of event
          content: {text/event-stream: {schema: {type: string}}}
          x-events:
            hello: {type: object, required: [version], properties: {version: {type: string, description: Version of this controller}}}
            journal: {$ref: '#/components/schemas/Line'}
            patch: {type: object, required: [id, html], properties: {id: {type: string}, html: {type: string}}}
        default: *error
  /service/{service}:
    parameters: [{$ref: '#/components/parameters/service'}]
    get:
      tags: [machines]
      summary: Does the service work?
      responses: &word
        '200': {description: 'Yes', content: {text/plain: {}}}
        '503': {description: 'No, with the reason in one line', content: {text/plain: {}}}
        default: *error
  /service/{service}/member/{node}:
    parameters: [{$ref: '#/components/parameters/service'}, {$ref: '#/components/parameters/node'}]
    get:
      tags: [machines]
      summary: Can clients be sent to this member?
      responses: *word
  /leader:
    get:
      tags: [machines]
      summary: Is this controller the leader?
      responses: *word
  /healthz:
    get:
      tags: [machines]
      summary: Is this process alive?
      responses: *word
  /readyz:
    get:
      tags: [machines]
      summary: Can this controller handle requests?
      responses: *word
  /metrics:
    get:
      tags: [machines]
      summary: Metrics for Prometheus
      responses:
        '200': {description: Text format 0.0.4, content: {text/plain: {}}}
  /badge/service/{service}.svg:
    parameters: [{$ref: '#/components/parameters/service'}]
    get:
      tags: [machines]
      summary: The state of a service as a badge
      responses: &picture
        '200': {description: An SVG image, content: {image/svg+xml: {}}}
        default: *error
  /badge/service/{service}.json:
    parameters: [{$ref: '#/components/parameters/service'}]
    get:
      tags: [machines]
      summary: The same as an endpoint for shields.io
      responses: &badge
        '200': {description: An endpoint badge, content: {application/json: {schema: {$ref: '#/components/schemas/Badge'}}}}
        default: *error
  /badge/service/{service}/uptime/{period}.svg:
    parameters: [{$ref: '#/components/parameters/service'}, {$ref: '#/components/parameters/period'}]
    get:
      tags: [machines]
      summary: The availability of a service as a badge
      responses: *picture
  /badge/service/{service}/uptime/{period}.json:
    parameters: [{$ref: '#/components/parameters/service'}, {$ref: '#/components/parameters/period'}]
    get:
      tags: [machines]
      summary: The same as an endpoint for shields.io
      responses: *badge

components:
  securitySchemes:
    token: {type: http, scheme: bearer, description: 'See ephorctl(8), token new'}
    password: {type: http, scheme: basic, description: 'A token as the password of any user; only for reading and for /act'}
    session: {type: apiKey, in: cookie, name: __Host-ephor_session, description: 'Set by /login/callback; the name has a suffix if http.url has a path. See logins.md in Ephor''s documentation'}
    plain_session: {type: apiKey, in: cookie, name: ephor_session, description: The same if http.url is not https}
    proxy_secret: {type: apiKey, in: header, name: X-Ephor-Proxy-Secret, description: 'The content of login.proxy.secret_file, which may also be sent as a Basic password'}
    proxy_user: {type: apiKey, in: header, name: X-Forwarded-User, description: 'The person whom the proxy has authenticated. The role follows from X-Forwarded-Groups; login.proxy can name other headers'}
  parameters:
    service: {name: service, in: path, required: true, schema: {type: string}, example: web}
    node: {name: node, in: path, required: true, schema: {type: string}, example: n1}
    period: {name: period, in: path, required: true, schema: {enum: [24h, 7d, 30d]}, example: 7d}
    consistent: {name: consistent, in: query, schema: {enum: ['0', '1']}, description: '1: linearizable read, which includes everything that was acknowledged before, or fails'}
    index: {name: index, in: query, schema: {type: integer, minimum: 0}, description: 'Wait until this controller has applied an entry of the log after this one'}
    wait: {name: wait, in: query, schema: {type: string, default: 30s}, description: 'With index: the longest time to wait, at most 5m'}
    tag: {name: If-None-Match, in: header, schema: {type: string}, description: The ETag of an earlier response}
  headers:
    leader: {schema: {type: string}, description: 'The leader; missing if there is none'}
    index: {schema: {type: integer}, description: The last entry of the log that this controller has applied}
    tag: {schema: {type: string}, description: Changes when the state changes}
  schemas:
    State: {enum: [ok, warning, critical, unknown]}
    Moment: {type: [string, 'null'], format: date-time}
    Span: {type: integer, minimum: 1, description: Ends automatically after this number of milliseconds}
    Error:
      type: object
      required: [error]
      properties:
        error: {type: object, required: [code, message], properties: {code: {type: string, description: 'Stable, for programs'}, message: {type: string, description: For people; may change}, objects: {type: array, items: {type: string}, description: 'Those for which an acknowledgement or downtime of several objects has failed; it is in effect for the others'}, unnamed: {type: integer, description: The message omits the last so many of these}, restart: {type: string, description: The setting that needs a restart; only if a trial of a configuration is refused for that}}}
    Accepted:
      type: object
      required: [accepted, message, index]
      properties: {accepted: {const: true}, message: {type: string}, index: {type: integer, description: Index of its entry in the log}}
    Token:
      type: object
      required: [name, id, key, role, last_day, state]
      properties: {name: {type: string}, id: {type: string}, key: {type: string, description: Identifies it in the cluster}, role: {enum: [read, operate, admin]}, last_day: {type: [string, 'null'], format: date}, state: {enum: [valid, expired, revoked, revoked here], description: 'revoked here: the log does not have the revocation yet'}}
    Badge:
      type: object
      required: [schemaVersion, label, message, color]
      properties: {schemaVersion: {const: 1}, label: {type: string}, message: {type: string}, color: {type: string}}
    Diagnosis:
      type: [object, 'null']
      required: [kind, help, evidence, next]
      properties: {kind: {type: string}, help: {type: string}, evidence: {type: string, description: Which controller sees what; may be empty}, next: {type: string, description: What to do}}
    Line:
      type: object
      required: [index, line, at, severity, event, object, text, term]
      properties:
        index: {type: integer}
        line: {type: integer}
        at: {$ref: '#/components/schemas/Moment'}
        severity: {type: string}
        event: {type: string}
        object: {type: string}
        text: {type: string}
        term: {type: integer}
    Vip:
      type: object
      required: [name, address, interface, holder, phase, lease_ms, since]
      properties: {name: {type: string}, address: {type: string}, interface: {type: string}, holder: {type: [string, 'null']}, site: {type: string}, phase: {type: string}, lease_ms: {type: integer}, short_lease_ms: {type: integer, description: 'Used instead while the fast profile is active'}, kept: {type: boolean}, guarded: {type: boolean}, since: {$ref: '#/components/schemas/Moment'}}
    Member:
      type: object
      required: [node, priority, state, active, idle, step, text, fit, unfit_reason, unready_reason, diagnosis, since, checks]
      properties:
        node: {type: string}
        priority: {type: integer}
        state: {$ref: '#/components/schemas/State'}
        active: {type: boolean}
        site: {type: string}
        idle: {type: boolean, description: 'It is stopped as intended, because the service runs on its active member only'}
        secondary: {type: boolean, description: It is a working secondary of an elected primary}
        step: {type: string}
        text: {type: string}
        fit: {type: boolean, description: It can take over}
        unfit_reason: {type: string}
        unready_reason: {type: string}
        membership: {type: string, enum: [starting, serving, withdrawn, lost], description: Only if its service has a size}
        may_return: {type: boolean, description: 'Only if true: a provider has not confirmed a planned move away from it, which may be undone'}
        warning: {type: string, description: 'A flaw of its node that decides nothing, such as a missing route, with the remedy'}
        lag: {type: integer, description: 'Of a replicated service, if known: what the member lacks of the last recorded position of the primary'}
        diagnosis: {$ref: '#/components/schemas/Diagnosis'}
        since: {$ref: '#/components/schemas/Moment'}
        checks: {type: array, items: {type: string}}
    Service:
      type: object
      required: [name, state, since, phase, mode, active, rule, rule_name, reason, diagnosis, vips, members]
      properties:
        name: {type: string}
        state: {$ref: '#/components/schemas/State'}
        since: {$ref: '#/components/schemas/Moment'}
        phase: {type: string, description: 'steady, or the current step of an action; following while it moves together with another service; stopped after a stop on request'}
        mode: {enum: [act, observe]}
        cutover: {enum: [preparing, adopting, returning, ending, returned], description: 'Only during a cut-over and after a hand-back; adopting and returning wait for an operator'}
        stop:
          type: object
          description: Only from a stop on request until the end of the next start. The state is ok meanwhile, or warning if the stop fails, or unknown while it starts.
          required: [stage, text]
          properties:
            stage: {enum: [stopping, failed, stopped, starting]}
            text: {type: string, description: 'Such as "stopped with db by ann: new disks"'}
            author: {type: string, description: This and the next fields are missing while it starts}
            reason: {type: string}
            since: {$ref: '#/components/schemas/Moment'}
            with: {type: [string, 'null'], description: The other service whose request keeps this one stopped}
        found_on: {type: string, description: 'Where an observed service really is, if Ephor would have moved it'}
        together: {type: string, description: The service whose node it follows}
        group: {enum: [moving, complete, incomplete], description: 'Whether the services that are together with it are all active on one node; missing if there are none'}
        active: {type: [string, 'null'], description: 'The nodes on which it is active: "n1, n3"'}
        rule: {type: integer, description: 'The number of the rule that decides; see ephord(8)'}
        rule_name: {type: string}
        reason: {type: string}
        site: {type: string, description: 'In which it is, or was until its move began'}
        returns_to: {type: string, description: The drained site to which it returns}
        size: {type: object, description: 'Only of a service that is active on all of its discovered members, and has no VIPs', properties: {expected: {type: integer}, starting: {type: integer}, serving: {type: integer}, withdrawn: {type: integer}, lost: {type: integer, description: Including those that are no longer listed}}}
        unconfirmed_stop: {type: [string, 'null'], description: 'The node on which Ephor cannot confirm a stop; a failover with stopped goes on without it'}
        diagnosis: {$ref: '#/components/schemas/Diagnosis'}
        acknowledged: {type: boolean, description: No notifications until the problem is over}
        downtime: {type: boolean}
        attention: {type: string, description: 'Author, end and reason of the acknowledgement or downtime'}
        attention_object: {type: string, description: 'The object for which that was set; missing if there is none'}
        vips: {type: array, items: {$ref: '#/components/schemas/Vip'}}
        members: {type: array, items: {$ref: '#/components/schemas/Member'}}
    Source:
      type: object
      properties:
        name: {type: string}
        type: {type: string}
        state: {enum: [ok, warning, unknown], description: 'warning: it fails; unknown: it has not been read yet'}
        problem: {type: string}
        answered: {type: [string, 'null'], description: 'Time of the last good answer; without changes it is renewed once a minute'}
        listed: {type: integer, description: Targets in that answer}
        refused: {type: integer}
        refusal: {type: string, description: The reason for the first refused target}
        nodes: {type: integer, description: Includes the absent ones}
        absent: {type: integer}
        added: {type: integer}
        removed: {type: integer}
        absent_nodes: {type: array, maxItems: 200, items: {type: object, properties: {node: {type: string}, presence: {enum: [kept, in_use, going]}, text: {type: string}, since: {type: string}}}}
        events: {type: array, description: 'The latest changes, oldest first', items: {type: object, properties: {at: {type: string}, node: {type: string}, text: {type: string}}}}
    Node:
      type: object
      required: [name, address, state, transport, reachable, channel, fence, maintenance, maintenance_until, frozen, diagnosis, parents, holding]
      properties:
        name: {type: string}
        address: {type: string}
        state: {$ref: '#/components/schemas/State'}
        transport: {enum: [ssh, local, none]}
        reachable: {type: [boolean, 'null']}
        logins: {type: array, description: 'SSH logins of the controllers that have tried', items: {type: object, required: [controller, error], properties: {controller: {type: string}, error: {type: [string, 'null']}, test_error: {type: string, description: Why the last test of a new login has failed}, recheck_index: {type: integer, description: 'Log index of the last recheck that such a test has answered, or 0; absent if logins are not tested'}}}}
        channel: {type: string}
        channel_note: {type: string, description: The part of channel that warns about an open channel; may be empty}
        lease_program: {enum: [ephor-node, shell, null], description: 'What this controller has started there to hold addresses; null without a lease channel'}
        rtt_us: {type: integer}
        fence: {type: string}
        fence_text: {type: string}
        site: {type: string}
        fenceable: {type: boolean}
        discovered: {type: object, properties: {source: {type: string}, port: {type: integer, description: '0: none'}, presence: {enum: [listed, kept, in_use, going]}, text: {type: string}}}
        maintenance: {type: boolean}
        maintenance_author: {type: string}
        maintenance_reason: {type: string}
        maintenance_until: {$ref: '#/components/schemas/Moment'}
        frozen: {type: string}
        diagnosis: {$ref: '#/components/schemas/Diagnosis'}
        acknowledged: {type: boolean, description: No notifications until the problem is over}
        downtime: {type: boolean}
        attention: {type: string, description: 'Author, end and reason of the acknowledgement or downtime'}
        attention_object: {type: string, description: 'The object for which that was set; missing if there is none'}
        parents: {type: array, items: {type: string}}
        holding: {type: array, items: {type: string}, description: Addresses that it holds}
    Check:
      type: object
      required: [id, name, scope, state, observed, output, reason, perfdata, duration_ms, attempt, runs, not_asked_until, since, diagnosis, opinions]
      properties:
        id: {type: string}
        name: {type: string}
        scope: {enum: [member, node, vip]}
        state: {$ref: '#/components/schemas/State'}
        observed: {oneOf: [{$ref: '#/components/schemas/State'}, {type: 'null'}], description: The latest result on this controller}
        output: {type: string}
        truncated: {type: boolean, description: Present if the output or the performance data was shortened}
        reason: {type: string}
        perfdata: {type: string}
        duration_ms: {type: number}
        attempt: {type: integer}
        failing_percent: {type: integer, description: The agreed share of failures while the check fails now and then. Each opinion may have its own.}
        runs: {type: integer}
        not_asked_until: {$ref: '#/components/schemas/Moment'}
        since: {$ref: '#/components/schemas/Moment'}
        diagnosis: {$ref: '#/components/schemas/Diagnosis'}
        acknowledged: {type: boolean, description: No notifications until the problem is over}
        downtime: {type: boolean}
        attention: {type: string, description: 'Author, end and reason of the acknowledgement or downtime'}
        attention_object: {type: string, description: 'The object for which that was set; missing if there is none'}
        result_from: {type: string, description: 'The controller or observer that relayed the latest result; missing if it ran here'}
        placement: {type: object, required: [mode, runs_on, reason], description: 'Where the check runs; missing if there is only one machine', properties: {mode: {enum: [once, several, escalated, all, fixed]}, runs_on: {type: array, items: {type: string}}, reason: {type: string}}}
        opinions: {type: array, items: {type: object, required: [controller, state, cause, counts]}}
    Problem:
      type: object
      required: [state, object, text, diagnosis]
      properties: {state: {$ref: '#/components/schemas/State'}, object: {type: string}, text: {type: string}, since: {$ref: '#/components/schemas/Moment'}, impact: {type: string, enum: [attention, partly, down, unknown], description: What clients notice of it}, check: {type: [string, 'null'], description: The failing check that the text names}, description: {type: string}, runbook: {type: string}, tolerated: {type: boolean, description: Its service still meets active_min}, recovering: {type: boolean, description: 'Its cause was repaired, and it has not been checked again yet'}, failed_action: {type: [string, 'null']}, cause: {type: [string, 'null'], description: 'The object of the problem from which this one results; null: it is a cause itself'}, consequences: {type: integer}, group_state: {$ref: '#/components/schemas/State'}, group_handled: {type: boolean, description: Its cause and all consequences are handled}, diagnosis: {$ref: '#/components/schemas/Diagnosis'}, handled: {type: boolean, description: 'Acknowledged, in downtime or in maintenance'}, acknowledged: {type: boolean}, downtime: {type: boolean}, attention: {type: string}, told: {type: array, items: {type: string}, description: 'For each receiver, whether it was notified, or why not. Of more than 32 receivers, only for the first 32 that select it, followed by their number'}}
    Status:
      type: object
      required: [cluster, controllers, state, headline, services, nodes, checks, processes, schedule, problems, config]
      properties:
        cluster:
          type: object
          required: [name, leader, term, leading, rules, policy_index, policy_digest, paused, pauses, calm, storage_ok, at]
          properties: {name: {type: [string, 'null']}, leader: {type: [string, 'null']}, term: {type: integer}, leading: {type: boolean}, quorum: {type: [object, 'null'], required: [voters, reached, needed, leaderless_since], properties: {voters: {type: integer}, reached: {type: integer, description: 'Including this controller'}, needed: {type: integer}, leaderless_since: {$ref: '#/components/schemas/Moment'}}, description: 'null: the voters are not known'}, weak_points: {type: array, items: {type: object, required: [services, text], properties: {services: {type: integer}, text: {type: string}}}, description: 'Single failures of Ephor itself that would interrupt so many services'}, paused: {type: [object, 'null']}, pauses: {type: array, items: {type: object, required: [object, author, reason, since, until]}, description: Pauses of single objects}, profile: {type: object, required: [configured, active, fallback], properties: {configured: {enum: [default, fast]}, active: {enum: [default, fast]}, fallback: {type: [object, 'null'], required: [reason, since, until], description: 'To the default timing, after an overload'}}}, at: {$ref: '#/components/schemas/Moment'}}
        controllers: {type: array, items: {type: object, required: [name, seat, there, looks, sees, trouble, warning, frozen, file_differs, rules, version, diagnosis]}}
        state: {$ref: '#/components/schemas/State'}
        headline: {type: string}
        situation: {type: string, description: "What clients experience and what Ephor did; empty if the headline says it all"}
        situation_counts: {type: string, description: "The numbers of new and handled problems in words; empty without a situation"}
        summary: {type: object, required: [services, nodes, problems, causes], properties: {services: {type: object, description: Number in each state}, nodes: {type: object}, problems: {type: integer, description: 'Total number; the list has at most 200'}, new: {type: integer, description: Causes that are not handled}, acknowledged: {type: integer}, tolerated: {type: integer}, recovering: {type: integer, description: Causes that were repaired while their consequences await their checks}, planned: {type: integer, description: Causes in downtime or maintenance}, causes: {type: array, items: {type: object, required: [cause, help, services, examples]}, description: 'Services that are not ok, grouped by the cause that their checks report'}}}
        roll: {$ref: '#/components/schemas/Roll', description: 'The open roll, with only its nodes in progress'}
        services: {type: array, items: {$ref: '#/components/schemas/Service'}}
        nodes: {type: array, items: {$ref: '#/components/schemas/Node'}}
        checks: {type: array, items: {$ref: '#/components/schemas/Check'}}
        processes: {type: array, items: {type: object, required: [role, instance, pid, up, restarts, reason]}}
        schedule: {type: object, required: [running, waiting, late_failover_ms, late_other_ms, lack]}
        problems: {type: array, items: {$ref: '#/components/schemas/Problem'}, description: 'Each cause is followed by its consequences; new ones first, and of these the worst'}
        silences_omitted: {type: integer, description: Only if the parameter silences has shortened that list}
        silences: {type: array, items: {type: object, required: [kind, object, author, reason, since, from, until]}, description: 'Acknowledgements and downtimes, including scheduled ones. One that recurs also has hours and zone; from and until are then its current or next period'}
        config: {type: object, required: [path, last_reload_ok, last_reload_text]}
    Roll:
      type: [object, 'null']
      required: [state, open, command, reboot, parallel, timeout_ms, settle_ms, allow_outage, stay, hours, author, reason, began, ended, problem, waits_for, total, done, skipped, remaining_ms, nodes]
      properties:
        state: {enum: [running, paused, stopped, cancelled, finished]}
        open: {type: boolean, description: No other roll can start}
        began: {$ref: '#/components/schemas/Moment'}
        ended: {$ref: '#/components/schemas/Moment'}
        problem: {type: string, description: Why it stopped}
        waits_for: {type: string, description: Why no further node begins}
        remaining_ms: {type: [integer, 'null'], description: 'Working time, estimated once a node is done'}
        nodes:
          type: array
          items:
            type: object
            required: [name, phase, since, took_ms, failed, text, exit_status, rebooted, output]
            properties:
              phase: {enum: [waiting, draining, handover, command, rebooting, verifying, settling, returning, done, skipped]}
              since: {$ref: '#/components/schemas/Moment'}
              failed: {type: boolean, description: It waits for an operator}
              text: {type: string, description: 'Its problem, or what it waits for'}
              exit_status: {type: [integer, 'null']}
              output: {type: string, description: 'The last 12 lines, until the node is done'}
    RollPreview:
      type: object
      required: [command, reboot, parallel, timeout_ms, settle_ms, allow_outage, stay, hours, nodes]
      properties:
        nodes:
          type: array
          description: In the expected order
          items:
            type: object
            required: [name, refusal, waits_for, maintenance, leader, controllers, moves, outages]
            properties:
              refusal: {type: string, description: Why a roll with this node is refused}
              waits_for: {type: string, description: Why it could not begin now}
              moves: {type: array, items: {type: string}, description: Services that move away}
              outages: {type: array, items: {type: string}, description: Services that cannot}
              blocked_commits: {type: array, items: {type: string}, description: Services that have too few synchronous standbys without it}
    Why:
      type: object
      required: [rules, services]
      properties:
        rules: {type: array, items: {type: object, required: [rule, name, help, decides, text]}}
        services: {type: array, items: {$ref: '#/components/schemas/Service'}, minItems: 1, maxItems: 1}
    Forecast:
      type: object
      required: [lines, is_cut, ends, lasts_ms, services]
      properties:
        lines: {type: array, items: {type: object, required: [after_ms, severity, event, object, text]}}
        is_cut: {type: boolean}
        ends: {type: boolean, description: 'No further automatic action would follow'}
        lasts_ms: {type: integer}
        interruptions:
          type: array
          description: What clients would notice. It is missing with fail or down, and unless the simulation ends.
          items:
            type: object
            required: [service, count, duration_ms, was_down, stays_down, partial, awaits_provider, requires, text]
            properties:
              duration_ms: {type: integer, description: 'The sum of the interruptions that end, if each command takes a second'}
              partial: {type: boolean, description: The service is active on several members}
              awaits_provider: {type: boolean, description: The duration lacks the time that a provider needs}
              requires: {type: [string, 'null'], description: An interrupted service that this one requires while it keeps running}
        services: {type: array, items: {type: object, required: [name, state, active, phase, has_spare, rule, rule_name, reason], properties: {stopped_with: {type: [string, 'null'], description: 'The service whose request would keep it stopped, which may be itself; missing unless it is or would be stopped'}, was_stopped: {type: boolean}, stop_means: {enum: [stop, demote, release], description: 'Without a stop command, a stop only demotes it or releases its addresses'}}}}
    Cluster:
      type: object
      required: [controller, id, role, leader, leading, log, members, observers]
      properties: {controller: {type: string}, id: {type: integer}, leader: {type: [string, 'null']}, leading: {type: boolean}, removed: {type: boolean, description: 'The cluster continues without this controller'}, tie_breaker: {type: object, properties: {gateway: {type: string}, fence: {type: boolean}, strict: {type: boolean}, set_aside: {type: boolean, description: 'The gateway does not answer, and breaks no tie meanwhile'}}}, pair: {type: object, properties: {role: {enum: [partner, keeper, sole voter, watcher]}, role_reason: {type: string, description: 'Why it is a watcher'}}}, file_is_outdated: {type: boolean}, log: {type: object, required: [term, commit_index, applied_index]}, members: {type: array}, observers: {type: array}, dropped: {type: array, description: 'Histories that a controller of a pair has given up', items: {type: object, required: [controller, time, file, served_data, omitted, decisions]}}}
    Config:
      type: object
      required: [controller, path, file_differs, file_is_outdated, number, digest, history]
      properties: {number: {type: integer}, digest: {type: string}, has_written_budgets: {type: boolean, description: 'The digest of a file shows whether it sets a budget to its default value'}, history: {type: array, items: {type: object, required: [number, at, author, changes, digest, in_force, kept]}}}
