using System.IO.Pipelines;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Peers;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Storage;
using Gossip.Mqtt.Wire;

namespace Gossip.Mqtt.Connections;

/// <summary>Stops a CONNECT that would put an outdated state in place of a session.</summary>
internal sealed class ConnectScreen(
    ListenerContext context, SessionStore records, PauseWatch pauses, SessionGate gate,
    ConnectionControl control, PipeReader input)
{
    /// <summary>A client that has closed after waiting this long has given up.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private readonly long _arrivedAt = context.Time.GetTimestamp();

    /// <summary>The beginning of a pause in which the CONNECT may have arrived, or null.</summary>
    public DateTimeOffset? PausedSince => pauses.CheckSince(_arrivedAt)?.Since;

    public DateTimeOffset ArrivedAt => context.Now - context.Time.GetElapsedTime(_arrivedAt);

    private bool HasWaited => context.Time.GetElapsedTime(_arrivedAt) >= Patience;

    /// <summary>Waits until the node may act on sessions, and returns the client's record.
    /// </summary>
    /// <exception cref="MqttRefusalException">The CONNECT is refused.</exception>
    public async Task<SessionRecord?> AdmitAsync(ConnectionTerms terms, CancellationToken stop)
    {
        if (!terms.IsCleanStart)
        {
            await WaitForSessionsAsync(stop).ConfigureAwait(false);
        }

        return await CheckAsync(terms, stop).ConfigureAwait(false);
    }

    /// <summary>Returns the client's record. Call it again after each wait.</summary>
    /// <exception cref="MqttRefusalException">The client has given up or has moved.</exception>
    public async Task<SessionRecord?> CheckAsync(ConnectionTerms terms, CancellationToken stop)
    {
        var pause = pauses.CheckSince(_arrivedAt);
        if (pause is not null)
        {
            await pause.WaitAsync(stop).ConfigureAwait(false);
            control.WaitingSince = control.HasClientLeft ? pause.Since : null;
        }

        var stored = await records.FindAsync(terms.Client, stop).ConfigureAwait(false);
        var isAbandoned = await IsAbandonedAsync(stop).ConfigureAwait(false);
        RefuseIf(isAbandoned && HasWaited);
        RefuseIf(SessionRules.IsOutdated(
            stored, new(terms.IsCleanStart, control.HasClientLeft, isAbandoned, pause?.Since)));
        return stored;
    }

    private static void RefuseIf(bool isOutdated) => MqttRefusalException.ThrowIf(
        isOutdated, Reason.ServerBusy,
        "Its CONNECT may have waited, and the client has given up or has used another node.");

    /// <summary>It ends early enough for the refusal to reach the client.</summary>
    private async Task WaitForSessionsAsync(CancellationToken stop)
    {
        var (_, options, time, _) = context;
        await gate.Opened.WaitAsync(options.ConnectTimeout / 4, time, stop)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        MqttRefusalException.ThrowIf(
            !gate.Opened.IsCompleted, Reason.ServerBusy,
            "This node is new or restored, and has not caught up with its peers' sessions.");
    }

    /// <summary>A client may also send its messages without waiting for CONNACK, and close.
    /// </summary>
    private async ValueTask<bool> IsAbandonedAsync(CancellationToken stop)
    {
        if (!control.HasClientLeft)
        {
            return false;
        }

        var rest = (await input.ReadAsync(stop).ConfigureAwait(false)).Buffer;
        var isEmpty = rest.IsEmpty;
        input.AdvanceTo(rest.Start);
        return isEmpty;
    }
}
