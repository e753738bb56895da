using Gossip.Actors;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Peers;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Sessions.Handover;
using Gossip.Mqtt.Storage;
using Gossip.Mqtt.Telemetry;
using Gossip.Mqtt.Upkeep;
using Gossip.Mqtt.Wire;

namespace Gossip.Mqtt.Administration;

/// <summary>Disconnects clients and deletes sessions for an operator. Thread-safe.</summary>
/// <remarks>
/// An action takes the client id as a new connection does. The earlier connection has therefore
/// stored everything before the action writes, and a client that reconnects waits for its end.
/// </remarks>
internal sealed class ClientActions(
    ListenerContext context, WillPublisher wills, SessionStore records, ListenerRoster roster,
    SessionHandover handover, PauseWatch pauses, SessionGate gate, SessionDirectory directory,
    ClientList clients)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(5);

    /// <summary>A listener that stops meanwhile may never recover from a pause.</summary>
    private static readonly TimeSpan PauseTimeout = TimeSpan.FromMinutes(1);

    public Task<MqttClientResult> DisconnectAsync(
        string id, string? user, CancellationToken stop) =>
        RunAsync(id, user, deletesSession: false, stop);

    public Task<MqttClientResult> DeleteSessionAsync(
        string id, string? user, CancellationToken stop) =>
        RunAsync(id, user, deletesSession: true, stop);

    /// <summary>Whether the listener of a connection has ended it.</summary>
    /// <remarks>
    /// Any node can settle a record, also while the connection is alive. A settled record therefore
    /// counts only together with the answer of that listener.
    /// </remarks>
    private static bool IsClosedByItsListener(
        SessionRecord before, SessionRecord after, HandoverAttempt attempt)
    {
        var isOnlySettled =
            after.IsSettled && before.DisconnectedAt is null && after.IsOfSameConnection(before);
        var hasAnswered = before.Listener == attempt.Request.From
            || attempt.Answers.Any(answer => answer.From == before.Listener);
        return after.DisconnectedAt is not null && (hasAnswered || !isOnlySettled);
    }

    private async Task<MqttClientResult> RunAsync(
        string id, string? user, bool deletesSession, CancellationToken stop)
    {
        await WaitUntilCaughtUpAsync(stop).ConfigureAwait(false);
        var known = clients.Find(id, user).Record;
        var client = known.Client;
        var before = await FindNewestAsync(known, stop).ConfigureAwait(false);
        ThrowIfUnreachable(before, known.Author);
        var ticket = TakeClientId(before);
        SessionRecord after;
        MqttClientResult result;
        try
        {
            var reach = await handover.WaitAsync(ticket, stop).ConfigureAwait(false);
            await WaitUntilCaughtUpAsync(stop).ConfigureAwait(false);
            after = await FindNewestAsync(before, stop).ConfigureAwait(false);
            if (!IsClosedByItsListener(before, after, ticket.Attempt))
            {
                throw new GossipException(
                    GossipErrorCodes.MqttNodeUnreachable,
                    $"The node of the MQTT client '{client.Id}' has not confirmed that it closed "
                    + "the connection. Try again. If it keeps failing, check the clocks of both "
                    + "nodes, because a node ignores a request that looks outdated.");
            }

            var wasConnected = before.DisconnectedAt is null || !after.IsOfSameConnection(before)
                || after.Writes > before.Writes;
            result = new(client.Id, client.Name, wasConnected, reach == Reach.Complete);
            if (deletesSession)
            {
                after = await DeleteAsync(after, reach, stop).ConfigureAwait(false);
                context.Reports.Logger.DeletedByOperator(client);
            }
            else if (wasConnected)
            {
                context.Reports.Logger.DisconnectedByOperator(client);
            }
        }
        finally
        {
            await handover.EndAsync(ticket).ConfigureAwait(false);
        }

        await WaitUntilListedAsync(after, stop).ConfigureAwait(false);
        return result;
    }

    /// <summary>With outdated records, an action would undo what clients have done since.</summary>
    private async Task WaitUntilCaughtUpAsync(CancellationToken stop)
    {
        var (_, options, time, _) = context;
        try
        {
            await gate.Opened.WaitAsync(options.HandoverTimeout, time, stop).ConfigureAwait(false);
            if (pauses.Check() is { } pause)
            {
                await pause.WaitAsync(stop).WaitAsync(PauseTimeout, time, stop)
                    .ConfigureAwait(false);
            }
        }
        catch (TimeoutException e)
        {
            throw new GossipException(
                GossipErrorCodes.NotCaughtUp,
                "This node is new, restored or was paused, and has not caught up with the MQTT "
                + "sessions of its peers. Try again later, or use another node.", e);
        }
    }

    private async Task<SessionRecord> FindNewestAsync(SessionRecord known, CancellationToken stop)
    {
        try
        {
            return await records.FindAsync(known.Client, stop).ConfigureAwait(false) ?? known;
        }
        catch (MqttRefusalException e)
        {
            throw new GossipException(
                GossipErrorCodes.MqttClientUnknown,
                $"The MQTT client '{known.Client.Id}' cannot be changed. {e.Message}", e);
        }
    }

    private void ThrowIfUnreachable(SessionRecord record, string? node)
    {
        var holder = record.Listener;
        if (record.DisconnectedAt is not null || holder == context.Id
            || roster.FindConnected(holder).Contains(holder))
        {
            return;
        }

        throw new GossipException(
            GossipErrorCodes.MqttNodeUnreachable,
            $"Nothing was changed. The MQTT client '{record.Client.Id}' was last connected to "
            + $"{node ?? "another node"}, which is unreachable or has restarted. Try again when "
            + "the node is back, or when the client counts as absent after mqtt.node-timeout.");
    }

    private SessionHandover.Ticket TakeClientId(SessionRecord record)
    {
        // It is closed from the start, so that a later connection need not wait for its input.
        var control = new ConnectionControl(context, record.Client);
        control.Close(Reason.AdministrativeAction);
        try
        {
            return handover.Begin(record.Client, control, record, isByOperator: true);
        }
        catch (MqttRefusalException e)
        {
            throw new GossipException(GossipErrorCodes.Stopped, e.Message, e);
        }
    }

    private async Task<SessionRecord> DeleteAsync(
        SessionRecord record, Reach reach, CancellationToken stop)
    {
        if (SessionRules.EndsWillDelay(record, resumed: null))
        {
            await wills.PublishAsync(record, wasPaused: false, stop).ConfigureAwait(false);
        }

        return await records.DeleteSessionAsync(record, reach == Reach.Complete, stop)
            .ConfigureAwait(false);
    }

    /// <summary>The directory follows with a delay, but the next list must show the change.
    /// </summary>
    private async Task WaitUntilListedAsync(SessionRecord record, CancellationToken stop)
    {
        var (_, options, time, _) = context;
        var start = time.GetTimestamp();
        while (IsDirectoryBehind() && time.GetElapsedTime(start) < options.HandoverTimeout)
        {
            await Task.Delay(PollInterval, time, stop).ConfigureAwait(false);
        }

        // The directory may not even have the first record of a client that has just connected.
        bool IsDirectoryBehind() => directory.Find(record.Client) is { } listed
            ? listed.Version < record.Version
            : record.IsOpen || record.CanResumeAt(context.ExpiredBy);
    }
}
