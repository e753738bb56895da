using Gossip.Actors;
using Gossip.Host.Output;

namespace Gossip.Host.Client;

/// <summary>Prints a named subscription in turns. Between them, it has no reader.</summary>
internal sealed class SubscriptionTurns(
    Func<NodeClient> connect, string topic, string name, Terminal terminal, TimeProvider time)
    : ITopicTail
{
    private bool _isFirst = true;

    public MessageSelector? Filter { get; init; }

    /// <summary>Where the first turn moves the subscription; null to leave it.</summary>
    public TailStart? Start { get; init; }

    public bool TakesOver { get; init; }

    public long Printed { get; private set; }

    public async Task ReadTurnAsync(NodeClient node, long max, CancellationToken stop)
    {
        var cursor = new SubscriptionCursor(topic, name, TakesOver && _isFirst) { Filter = Filter };
        var tail = new Tail(connect, topic, cursor, terminal, max, time) { ShownTopic = topic };
        try
        {
            await tail.RunAsync(_isFirst && Printed == 0 ? Start : null, follows: false, stop);
            _isFirst = false;
        }
        finally
        {
            Printed += tail.Printed;
        }
    }
}
