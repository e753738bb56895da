using Gossip.Actors;

namespace Gossip.NodeSimulation;

/// <summary>
/// A reader that moves between nodes. It saves its cursor together with its results, in a database
/// that no fault affects, so each message must take effect exactly once.
/// </summary>
/// <param name="topic">The topic that it reads.</param>
/// <param name="stopsAtEnd">Whether it only catches up now and then, instead of following.</param>
internal sealed class CursorReader(TopicFeature topic, bool stopsAtEnd)
{
    private static readonly Situation AfterDiskLoss =
        new("messages: a cursor was resumed on a node that had lost data");

    private readonly Inbox _inbox = new(topic, "The reader with a cursor");
    private string? _cursor;
    private Instance? _instance;
    private int _moves;

    /// <summary>Whether a node that is behind can look like one that was rolled back.
    /// </summary>
    private bool _mayMisjudgeTimes;

    private bool _wasWarnedOfRepeats;

    private bool HadWrongClock => topic.World.Accidents.Include(FaultKinds.Clock);

    public void MoveHereIfStopped(Instance instance)
    {
        if (_instance is not { IsServing: true })
        {
            MoveTo(instance);
        }
    }

    public void MoveTo(Instance instance)
    {
        _instance = instance;
        var move = ++_moves;
        topic.World.Ledger.Count(
            AfterDiskLoss, instance.Store.Generation > 0 && _cursor is not null);
        instance.KeepReading("cursor", () => ReadAsync(instance, move));
    }

    public IEnumerable<Finding> FindUnmet() => _inbox.FindMissing("cursor-skipped");

    private async Task ReadAsync(Instance instance, int move)
    {
        SubscribeOptions options = new() { Start = StartAt.After(_cursor), StopAtEnd = stopsAtEnd };
        await foreach (var delivery in
            instance.Node.SubscribeAsync<string>(topic.Topic, options, instance.Stopping))
        {
            if (move != _moves)
            {
                return;
            }

            instance.Note($"{(stopsAtEnd ? "occasional " : "")}cursor passed {delivery.Value}");
            _cursor = delivery.Cursor;
            _mayMisjudgeTimes |= (instance.Store.Generation > 0 && HadWrongClock)
                || topic.World.Clocks.IsAhead(delivery.Time + instance.Node.Clock.Uncertainty);
            _wasWarnedOfRepeats |=
                _mayMisjudgeTimes && instance.Warnings.Contains("LogOtherBranch");

            // A reader that moves before two copies have met gets both.
            if (!_inbox.Add(delivery) && topic.Identify(delivery) is { WasRetried: false } message
                && !_wasWarnedOfRepeats)
            {
                topic.CheckRepeat(message, "The reader with a cursor");
            }
        }
    }
}
