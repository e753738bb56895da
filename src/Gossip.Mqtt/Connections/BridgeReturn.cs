using Gossip.Actors;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Storage;

namespace Gossip.Mqtt.Connections;

/// <summary>Makes both sides of a bridge that has connected end with the newer values.</summary>
/// <remarks>
/// A bridge subscribes, and then publishes all of its retained messages, whatever their age. If the
/// listener sent its own at the same time, the two sides would swap the values that differ. So the
/// bridge goes first. Its values lose to those that were written here while it was away, and it is
/// then sent the retained messages that it has not replaced.
/// </remarks>
internal sealed class BridgeReturn(ListenerParts parts, ActiveSession session)
{
    /// <summary>A bridge that always has new values must not wait for its messages forever.
    /// </summary>
    private const int PausesMax = 5;

    /// <summary>No packet marks the end of the bridge's retained messages, but a pause does.
    /// </summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly HashSet<PendingWrite> _unstored = [];
    private bool _isOver;
    private bool _hasNews;

    /// <summary>Whether the listener's retained messages must wait. It needs the session's lock.
    /// </summary>
    public bool HoldsRetained => !_isOver || _unstored.Count > 0;

    /// <summary>Waits for the end of the bridge's retained messages. It never fails.</summary>
    public async Task RunAsync()
    {
        var pauses = 0;
        do
        {
            await Task.Delay(Pause, parts.Context.Time, session.Control.Closing)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        while (!TryEnd(isLastChance: ++pauses == PausesMax));

        session.Wake();
    }

    /// <summary>Notes a message that has arrived. It needs the session's lock.</summary>
    public void Add(PendingWrite write)
    {
        if (!_isOver && write.Message.IsRetained)
        {
            _unstored.Add(write);
            _hasNews = true;
        }
    }

    /// <summary>Lets each outdated value lose to the current one. Subscribers still get both.
    /// </summary>
    public async Task DateBackOutdatedAsync(List<PendingWrite> writes, CancellationToken stop)
    {
        foreach (var write in FindUnstored(writes))
        {
            if (await FindMissedVersionAsync(write.Message.Name, stop).ConfigureAwait(false)
                is { } missed)
            {
                write.LoseTo(missed);
            }
        }
    }

    public void NoteStored(List<PendingWrite> writes)
    {
        using var scope = session.Gate.EnterScope();
        _unstored.ExceptWith(writes);
    }

    private bool TryEnd(bool isLastChance)
    {
        using var scope = session.Gate.EnterScope();
        var isQuiet = !_hasNews && _unstored.Count == 0
            && session.Control.Reader == ConnectionControl.ReaderState.Idle;
        _hasNews = false;
        _isOver = isQuiet || isLastChance;
        return _isOver;
    }

    private List<PendingWrite> FindUnstored(List<PendingWrite> writes)
    {
        using var scope = session.Gate.EnterScope();
        return writes.FindAll(_unstored.Contains);
    }

    /// <summary>Returns the version of a name if it has changed here since the bridge left.
    /// </summary>
    private async Task<long?> FindMissedVersionAsync(string name, CancellationToken stop)
    {
        var values = parts.Topic.Values;
        if (await values.GetAsync(name, stop).ConfigureAwait(false) is { } current)
        {
            var isOwn = MqttHeaders.PublisherIn(current.Headers) == session.Terms.Client;
            return isOwn ? null : IfAfter(current.Version, session.Previous?.SeenAt);
        }

        // A deletion does not tell its author, but the bridge has made none since its end.
        var deletion = await values.GetVersionAsync(name, stop).ConfigureAwait(false);
        return IfAfter(deletion, session.Previous?.DisconnectedAt);

        static long? IfAfter(long? version, DateTimeOffset? time) =>
            time is { } left && version > LatestWrite.VersionAt(left) ? version : null;
    }
}
