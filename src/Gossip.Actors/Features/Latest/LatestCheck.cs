namespace Gossip.Actors.Features.Latest;

/// <summary>
/// Keeps the first enabling of latest values from deleting a topic of ordinary messages. A new node
/// has to enable them before it has the topic, or its retention would delete old values. So the
/// check stays pending, also across restarts, until the node has caught up.
/// </summary>
internal sealed class LatestCheck(
    LatestParts parts, TopicRef topic, LatestFollower follower, bool isPending)
{
    /// <summary>Every message of an MQTT client has it, and only retained ones have a key.
    /// </summary>
    private const string MqttHeader = "mqtt-qos";

    /// <summary>What this node publishes later is no reason against the earlier choice.</summary>
    private readonly long _openedAt = parts.Watermarks.Of(topic.Id);

    private volatile bool _isPending = isPending;
    private volatile bool _hasUnkeyed;
    private volatile bool _isRefused;
    private bool _isMarked = isPending;

    public bool IsPending => _isPending;

    /// <summary>Whether nothing may be deleted, unless the rest of the topic ends the check.
    /// </summary>
    public bool Objects => _isPending && _hasUnkeyed;

    public NodeProblem? Problem => !_isPending || !_isRefused ? null : new(
        NodeProblemCodes.LatestTopicConflict,
        Reason,
        $"{Remedy} To disable latest values instead, stop using them, and run: "
        + ShellCommand.Format("gossip subscription remove", [topic.Name.Value, LatestHolds.Name]));

    private string Reason =>
        $"Topic '{topic.Name}' has messages without a key, which a latest-value topic deletes.";

    private string Remedy =>
        "Use another topic, or accept this with LatestOptions.AllowMessagesWithoutKey or with: "
        + ShellCommand.Format("gossip latest enable", [topic.Name.Value], " --force") + ".";

    public static bool AppliesTo(TopicName topic) => !topic.IsInternal && topic.Label != "mqtt";

    public void Pass() => _isPending = false;

    /// <summary>Another node's write or snapshot shows that the choice was made before.</summary>
    public void Note(DeliveredEntry delivered)
    {
        if (!_isPending)
        {
            return;
        }

        var isOwn = delivered.Entry.Dot.Log.Author == parts.Node.Self.Did;
        foreach (var payload in delivered.Payloads)
        {
            var isValue =
                LatestHeaders.IsSnapshot(payload)
                || payload.HeaderOf(LatestHeaders.Key) is not null;
            if ((isValue && !isOwn) || payload.HeaderOf(MqttHeader) is not null)
            {
                Pass();
            }
            else if (!isValue && (!isOwn || delivered.Position <= _openedAt))
            {
                _hasUnkeyed = true;
            }
        }
    }

    /// <param name="waits">Whether to wait while the first catch-up can change the result.</param>
    /// <param name="stop">Cancels the wait.</param>
    /// <exception cref="GossipException">force-required, topic-unknown, store-…, stopped.
    /// </exception>
    public async ValueTask ThrowIfRefusedAsync(bool waits, CancellationToken stop)
    {
        if (waits && _isPending)
        {
            await parts.Conditions.WaitWhileAsync(
                topic.Id, report => _isPending && parts.Conditions.DelaysAnswers(report), stop)
                .ConfigureAwait(false);
        }

        if (_isPending && await IsRefusedAsync(stop).ConfigureAwait(false))
        {
            throw new GossipException(GossipErrorCodes.ForceRequired, $"{Reason} {Remedy}");
        }
    }

    /// <summary>Updates <see cref="Problem"/>, and stores the end of the check.</summary>
    public async ValueTask UpdateAsync(CancellationToken stop)
    {
        _isRefused = _isPending && await IsRefusedAsync(stop).ConfigureAwait(false);
        if (_isMarked && !_isPending)
        {
            await parts.Storage
                .DoAsync(store => new LatestMarks(store, topic.Id).WriteCheckAsync(false))
                .ConfigureAwait(false);
            _isMarked = false;
        }
    }

    private async ValueTask<bool> IsRefusedAsync(CancellationToken stop)
    {
        // The report comes first, so that the entries are at least as new.
        var report = parts.Conditions.CheckOnceStarted(topic.Id);
        await follower.CatchUpAsync(stop).ConfigureAwait(false);
        if (report.HasCaughtUp && !_hasUnkeyed)
        {
            Pass();
        }

        return Objects && !parts.Conditions.DelaysAnswers(report);
    }
}
