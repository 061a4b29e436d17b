package main

import (
	"context"
	"errors"

	amqp "github.com/rabbitmq/amqp091-go"
)

var rabbitMQBroker = broker{
	name: "rabbitmq",
	start: func(_ context.Context, r *round) (string, func() error, error) {
		return r.stack.URL(serviceRabbitMQ), nothing, nil
	},
	create: createRabbitMQ,
	topic:  func(url, topic string) string { return url + "?queue=" + topic },
	read:   readRabbitMQ,
}

// rabbitMQUnconfirmed is how many messages the producer sends before it waits for the confirmation of the first.
const rabbitMQUnconfirmed = 5000

// onChannel calls a function with a new channel.
func onChannel(url string, do func(*amqp.Channel) error) (err error) {
	connection, err := amqp.Dial(url)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, connection.Close()) }()
	channel, err := connection.Channel()
	if err != nil {
		return err
	}
	return do(channel)
}

func createRabbitMQ(_ context.Context, url, topic string) error {
	return onChannel(url, func(channel *amqp.Channel) error {
		_, err := channel.QueueDeclare(topic, true, false, false, false, nil)
		return err
	})
}

func readRabbitMQ(ctx context.Context, url, topic string, count int) (bodies [][]byte, send func(context.Context, string) error, err error) {
	var messages []amqp.Publishing
	err = onChannel(url, func(channel *amqp.Channel) error {
		deliveries, err := channel.ConsumeWithContext(ctx, topic, "", true, false, false, false, nil)
		if err != nil {
			return err
		}
		for len(messages) < count {
			d, open := <-deliveries
			if !open {
				return errors.Join(amqp.ErrClosed, context.Cause(ctx))
			}
			bodies = append(bodies, d.Body)
			messages = append(messages, amqp.Publishing{
				Headers: d.Headers, ContentType: d.ContentType, DeliveryMode: d.DeliveryMode, MessageId: d.MessageId, Timestamp: d.Timestamp, Type: d.Type, Body: d.Body,
			})
		}
		return nil
	})
	return bodies, func(_ context.Context, topic string) error { return produceRabbitMQ(url, topic, messages) }, err
}

// produceRabbitMQ sends messages on one channel that confirms them.
func produceRabbitMQ(url, topic string, messages []amqp.Publishing) error {
	return onChannel(url, func(channel *amqp.Channel) error {
		if err := channel.Confirm(false); err != nil {
			return err
		}
		waiting := make([]*amqp.DeferredConfirmation, 0, len(messages))
		confirmed := 0
		for _, m := range messages {
			c, err := channel.PublishWithDeferredConfirm("", topic, true, false, m)
			if err != nil {
				return err
			}
			if waiting = append(waiting, c); len(waiting)-confirmed == rabbitMQUnconfirmed {
				if !waiting[confirmed].Wait() {
					return errLost
				}
				confirmed++
			}
		}
		for _, c := range waiting[confirmed:] {
			if !c.Wait() {
				return errLost
			}
		}
		return nil
	})
}
