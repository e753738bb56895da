using Akka.Actor;
using Gossip.Actors.PublishSubscribe;

namespace Gossip.Actors.Api.Adapters.PublishSubscribe;

/// <summary>
/// Sends the messages of a topic to one subscriber of the mediator. The subscriber cannot notice
/// that its subscription has ended, so it continues after an error, and after the topic was left
/// and joined again.
/// </summary>
internal sealed class TopicForwarder(GossipNode node, Subscribe request, StartAt start)
{
    private readonly TopicName _topic = node.Resolve(request.Topic).Name;
    private readonly string _subscriber = request.Ref.Path.ToStringWithoutAddress();
    private StartAt _start = start;

    /// <summary>No further message is sent once the job has ended.</summary>
    public RunningJob Start()
    {
        var progress = new ReaderProgress(ReaderKind.Mediator, _subscriber);
        return node.Jobs.Start(new(
            "mediator",
            $"The mediator cannot read topic '{_topic}' for {_subscriber}",
            stop => ForwardAsync(progress, stop))
        {
            Topic = _topic.Value,
            Owner = _subscriber,
            IsExpected = IsLeft,
            Finish = Job.Step(progress.Dispose),
        });
    }

    private static bool IsLeft(Exception error) =>
        error is GossipException { Code: GossipErrorCodes.TopicUnknown };

    private async Task ForwardAsync(ReaderProgress progress, CancellationToken stop)
    {
        // Subscribing to a topic that was left would join it again.
        await node.WaitUntilJoinedAsync(_topic, stop).ConfigureAwait(false);
        try
        {
            var options = new SubscribeOptions
            {
                Start = _start,
                OnUnreadable = UnreadableAction.Skip,
                Progress = progress,
            };
            await foreach (var message in
                node.SubscribeAsync<object>(_topic.Value, options, stop).ConfigureAwait(false))
            {
                stop.ThrowIfCancellationRequested();
                request.Ref.Tell(message.Value, ActorRefs.NoSender);
                _start = StartAt.After(message.Position);
            }
        }
        catch (Exception e) when (IsLeft(e))
        {
            // Positions do not carry over, and messages must not be skipped.
            _start = StartAt.Beginning;
            throw;
        }
    }
}
