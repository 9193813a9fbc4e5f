// The calls of Terraform's RabbitMQ provider, made through rabbit-hole as the provider makes them.
// Each resource is created, read, deleted and read again. A plan is empty only if the first read returns what was written.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path"
	"strings"
	"time"

	hole "github.com/michaelklishin/rabbit-hole/v3"
)

type change = func() (*http.Response, error)
type table = map[string]any

var (
	name   = fmt.Sprintf("tf%x", time.Now().UnixNano())
	vhost  = name + "/prod"
	client *hole.Client
)

func failure(err error) any {
	var response hole.ErrorResponse
	if errors.As(err, &response) {
		return response.StatusCode
	}
	return table{"failed": err.Error()}
}

func status(call change) any {
	response, err := call()
	if err != nil {
		return failure(err)
	}
	return response.StatusCode
}

func state(read func() (any, error)) any {
	value, err := read()
	if err != nil {
		return failure(err)
	}
	return value
}

// Prints the status of each creation and the state, then calls inside, then prints the status of the deletion and the state.
func resource(step string, creations []change, read func() (any, error), remove change, inside ...func()) {
	var outcome []any
	for _, create := range creations {
		outcome = append(outcome, status(create))
	}
	outcome = append(outcome, state(read))
	for _, work := range inside {
		work()
	}
	line, err := json.Marshal([]any{step, append(outcome, status(remove), state(read))})
	if err != nil {
		panic(err)
	}
	fmt.Println(strings.ReplaceAll(string(line), name, "N"))
}

// An update repeats the creation.
func twice(create change) []change { return []change{create, create} }

func virtualHost(inside ...func()) {
	put := func() (*http.Response, error) {
		return client.PutVhost(vhost, hole.VhostSettings{Description: "orders", DefaultQueueType: "classic"})
	}
	limit := func() (*http.Response, error) {
		return client.PutVhostLimits(vhost, hole.VhostLimitsValues{"max-connections": 50, "max-queues": 20})
	}
	unlimit := func() (*http.Response, error) {
		return client.DeleteVhostLimits(vhost, hole.VhostLimits{"max-connections", "max-queues"})
	}
	resource("rabbitmq_vhost", []change{put, put, unlimit, limit}, func() (any, error) {
		found, err := client.GetVhost(vhost)
		if err != nil {
			return nil, err
		}
		limits, err := client.GetVhostLimits(vhost)
		return []any{found.Name, found.Description, found.DefaultQueueType, found.Tracing, limits}, err
	}, func() (*http.Response, error) { return client.DeleteVhost(vhost) }, inside...)
}

func exchange(inside ...func()) {
	settings := hole.ExchangeSettings{Type: "topic", Durable: true, Arguments: table{"alternate-exchange": "amq.fanout"}}
	create := func() (*http.Response, error) { return client.DeclareExchange(vhost, "events", settings) }
	resource("rabbitmq_exchange", twice(create), func() (any, error) {
		found, err := client.GetExchange(vhost, "events")
		if err != nil {
			return nil, err
		}
		return []any{found.Name, found.Vhost, found.Type, found.Durable, found.AutoDelete, found.Arguments}, nil
	}, func() (*http.Response, error) { return client.DeleteExchange(vhost, "events") }, inside...)
}

func queue(queue string, settings hole.QueueSettings, inside ...func()) {
	create := func() (*http.Response, error) { return client.DeclareQueue(vhost, queue, settings) }
	resource("rabbitmq_queue "+queue, twice(create), func() (any, error) {
		found, err := client.GetQueue(vhost, queue)
		if err != nil {
			return nil, err
		}
		return []any{found.Name, found.Vhost, found.Durable, found.AutoDelete, found.Arguments}, nil
	}, func() (*http.Response, error) { return client.DeleteQueue(vhost, queue) }, inside...)
}

// The provider takes the binding's id from the Location header, and looks for it in the list.
func binding(step string, info hole.BindingInfo) {
	create := func() (*http.Response, error) {
		response, err := client.DeclareBinding(vhost, info)
		if err == nil {
			info.PropertiesKey, err = url.PathUnescape(path.Base(response.Header.Get("Location")))
		}
		return response, err
	}
	list := client.ListQueueBindingsBetween
	if info.DestinationType == "exchange" {
		list = client.ListExchangeBindingsBetween
	}
	resource("rabbitmq_binding "+step, twice(create), func() (any, error) {
		all, err := list(vhost, info.Source, info.Destination)
		for _, found := range all {
			if found.PropertiesKey == info.PropertiesKey {
				return []any{found.Vhost, found.DestinationType, found.RoutingKey, found.Arguments}, err
			}
		}
		return nil, err
	}, func() (*http.Response, error) { return client.DeleteBinding(vhost, info) })
}

func bindings() {
	toQueue := func(key string, arguments table) hole.BindingInfo {
		return hole.BindingInfo{Source: "events", Destination: "audit", DestinationType: "queue", RoutingKey: key, Arguments: arguments}
	}
	binding("with wildcards", toQueue("order.*.#", table{}))
	binding("without a key", toQueue("", table{}))
	binding("with odd characters", toQueue("a/b ~c%d+é", table{}))
	binding("with arguments", toQueue("", table{"x-match": "all", "region": "eu"}))
	binding("to an exchange", hole.BindingInfo{Source: "events", Destination: "amq.topic", DestinationType: "exchange", RoutingKey: "#"})
}

func policies() {
	definition := hole.PolicyDefinition{"max-length": 100, "message-ttl": 60000}
	resource("rabbitmq_policy", twice(func() (*http.Response, error) {
		return client.PutPolicy(vhost, "short", hole.Policy{Pattern: "^a", ApplyTo: "all", Priority: 3, Definition: definition})
	}), func() (any, error) {
		return client.GetPolicy(vhost, "short")
	}, func() (*http.Response, error) { return client.DeletePolicy(vhost, "short") })
	resource("rabbitmq_operator_policy", twice(func() (*http.Response, error) {
		return client.PutOperatorPolicy(vhost, "cap", hole.OperatorPolicy{Pattern: ".*", ApplyTo: "queues", Definition: definition})
	}), func() (any, error) {
		return client.GetOperatorPolicy(vhost, "cap")
	}, func() (*http.Response, error) { return client.DeleteOperatorPolicy(vhost, "cap") })
}

func user() {
	resource("rabbitmq_user", twice(func() (*http.Response, error) {
		return client.PutUser(name, hole.UserSettings{Password: "secret", Tags: hole.UserTags{"monitoring", "management"}})
	}), func() (any, error) {
		found, err := client.GetUser(name)
		if err != nil {
			return nil, err
		}
		return []any{found.Name, found.Tags}, nil
	}, func() (*http.Response, error) { return client.DeleteUser(name) }, permissions)
}

func permissions() {
	resource("rabbitmq_permissions", twice(func() (*http.Response, error) {
		return client.UpdatePermissionsIn(vhost, name, hole.Permissions{Configure: "", Write: "^events$", Read: ".*"})
	}), func() (any, error) {
		return client.GetPermissionsIn(vhost, name)
	}, func() (*http.Response, error) { return client.ClearPermissionsIn(vhost, name) })
	resource("rabbitmq_topic_permissions", twice(func() (*http.Response, error) {
		return client.UpdateTopicPermissionsIn(vhost, name, hole.TopicPermissions{Exchange: "amq.topic", Write: "^order", Read: ".*"})
	}), func() (any, error) {
		return client.GetTopicPermissionsIn(vhost, name)
	}, func() (*http.Response, error) { return client.ClearTopicPermissionsIn(vhost, name) })
}

func main() {
	var err error
	if client, err = hole.NewClient(os.Args[1], "guest", "guest"); err != nil {
		panic(err)
	}
	virtualHost(policies, user, func() {
		queue("plain", hole.QueueSettings{Durable: true})
		exchange(func() {
			queue("audit", hole.QueueSettings{Durable: true, Arguments: table{"x-queue-type": "quorum", "x-message-ttl": 5000}}, bindings)
		})
	})
}
