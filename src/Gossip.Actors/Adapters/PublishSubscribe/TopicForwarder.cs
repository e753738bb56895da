using Akka.Actor;
using Gossip.Actors.Runtime;

namespace Gossip.Actors.PublishSubscribe;

/// <summary>
/// Sends the messages of a topic to one subscriber of the mediator. After an error it continues
/// where it was, because the subscriber cannot notice that its subscription has ended.
/// </summary>
internal static class TopicForwarder
{
    /// <summary>No further message is sent once the job has ended.</summary>
    public static RunningJob Start(GossipNode node, Subscribe request, StartAt start)
    {
        var (topic, path) = (request.Topic, request.Ref.Path.ToStringWithoutAddress());
        var progress = new ReaderProgress(ReaderKind.Mediator, path);
        return node.Jobs.Start(new(
            "mediator", $"The mediator cannot read topic '{topic}' for {path}", ForwardAsync)
        {
            Topic = node.Resolve(topic).Name.Value,
            Owner = path,
            Area = ProblemArea.Consumer,
            Finish = Job.Step(progress.Dispose),
        });

        async Task ForwardAsync(CancellationToken stop)
        {
            var options = new SubscribeOptions { Start = start, Progress = progress };
            await foreach (var message in
                node.SubscribeAsync<object>(topic, options, stop).ConfigureAwait(false))
            {
                stop.ThrowIfCancellationRequested();
                request.Ref.Tell(message.Value, ActorRefs.NoSender);
                start = StartAt.After(message.Position);
            }
        }
    }
}
