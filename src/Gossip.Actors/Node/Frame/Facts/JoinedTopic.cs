namespace Gossip.Actors.Node.Frame.Facts;

/// <summary>A topic from its joining until it is left. Joining it again makes a new one.</summary>
#pragma warning disable CA1001 // A source without a timer or a wait handle holds no resources.
internal sealed class JoinedTopic(TopicRef topic)
#pragma warning restore CA1001
{
    private readonly CancellationTokenSource _left = new();

    public TopicId Id => topic.Id;

    public TopicName Name => topic.Name;

    public CancellationToken Left => _left.Token;

    /// <summary>The readers end on other threads, so that they cannot delay the caller.</summary>
    public void MarkLeft() => _ = _left.CancelAsync();
}
