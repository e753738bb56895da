using Akka;
using Akka.Actor;
using Akka.Event;
using Gossip.Actors.PublishSubscribe;

namespace Gossip.Actors.Api.Adapters.PublishSubscribe;

/// <summary>
/// Handles requests in the order of its mailbox. It takes no request while it publishes, so the
/// requests that arrive meanwhile form the next batch.
/// </summary>
internal sealed class MediatorActor : ReceiveActor
{
    private readonly Task<GossipNode> _node;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly List<(Publish Request, IActorRef Sender)> _batch = [];
    private readonly Dictionary<IActorRef, Dictionary<string, RunningJob>> _subscribers = [];

    public MediatorActor(Task<GossipNode> node)
    {
        _node = node;
        Receive<Publish>(Collect);
        ReceiveAsync<Flush>(_ => FlushAsync());
        ReceiveAsync<Subscribe>(SubscribeAsync);
        ReceiveAsync<Unsubscribe>(UnsubscribeAsync);
        Receive<Terminated>(ended => Forget(ended.ActorRef));
        ReceiveAsync<Drain>(async _ =>
        {
            await FlushAsync().ConfigureAwait(true);
            Sender.Tell(Done.Instance);
        });
    }

    protected override void PostStop() => _subscribers.Keys.ToList().ForEach(Forget);

    private void Collect(Publish request)
    {
        if (_batch.Count == 0)
        {
            Self.Tell(new Flush());
        }

        _batch.Add((request, Sender));
        if (_batch.Count == BatchPublisher.MessagesMax)
        {
            RunTask(FlushAsync);
        }
    }

    private Task FlushAsync()
    {
        var topics = _batch.ToLookup(item => item.Request.Topic);
        _batch.Clear();
        return Task.WhenAll(topics.Select(topic => PublishAsync(topic.Key, [.. topic])));
    }

    private async Task PublishAsync(string topic, (Publish Request, IActorRef Sender)[] items)
    {
        var done = 0;
        try
        {
            var node = await _node.ConfigureAwait(true);
            await foreach (var (receipt, refusal) in BatchPublisher
                .PublishAsync(node, topic, [.. items.Select(i => i.Request.Message)], null)
                .ConfigureAwait(true))
            {
                var item = items[done++];
                if (refusal is not null)
                {
                    Fail(topic, [item], refusal);
                }
                else if (item.Request is PublishWithAck)
                {
                    item.Sender.Tell(receipt);
                }
            }
        }
        catch (Exception e)
        {
            // A restart would end the subscriptions of all other actors.
            Fail(topic, items[done..], e);
        }
    }

    private void Fail(string topic, (Publish Request, IActorRef Sender)[] items, Exception reason)
    {
        var unanswered = items.Count(item => item.Request is not PublishWithAck);
        if (unanswered > 0)
        {
            _log.Error(
                "Publishing to the topic '{0}' failed for {1} of the mediator's messages: {2}",
                topic, unanswered, reason.Message);
        }

        foreach (var (request, sender) in items)
        {
            if (request is PublishWithAck)
            {
                sender.Tell(new Status.Failure(reason));
            }
            else
            {
                Context.System.EventStream.Publish(new DeadLetter(request, sender, Self));
            }
        }
    }

    private async Task SubscribeAsync(Subscribe request)
    {
        await FlushAsync().ConfigureAwait(true);
        var (topic, subscriber) = request;
        try
        {
            var node = await _node.ConfigureAwait(true);
            var start = await node.CurrentEndAsync(topic, default).ConfigureAwait(true);
            if (!_subscribers.TryGetValue(subscriber, out var topics))
            {
                _subscribers[Context.Watch(subscriber)] = topics = [];
            }

            // The confirmation precedes the first message.
            Sender.Tell(new SubscribeAck(request));
            if (!topics.ContainsKey(topic))
            {
                topics[topic] = new TopicForwarder(node, request, start).Start();
            }
        }
        catch (Exception e)
        {
            _log.Error("{0} cannot subscribe to '{1}': {2}", subscriber, topic, e.Message);
            Sender.Tell(new Status.Failure(e));
        }
    }

    private async Task UnsubscribeAsync(Unsubscribe request)
    {
        if (_subscribers.TryGetValue(request.Ref, out var topics)
            && topics.Remove(request.Topic, out var forwarder))
        {
            forwarder.Stop();
            await forwarder.Ended.ConfigureAwait(true);
        }

        Sender.Tell(new UnsubscribeAck(request));
    }

    private void Forget(IActorRef subscriber)
    {
        _subscribers.Remove(subscriber, out var topics);
        foreach (var (_, forwarder) in topics ?? [])
        {
            forwarder.Stop();
        }
    }

    /// <summary>Asks for a reply when all earlier requests have been published.</summary>
    public sealed record Drain;

    private sealed record Flush : IDeadLetterSuppression;
}
