using Gossip.Mqtt.Access;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Peers;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Storage;
using Gossip.Mqtt.Telemetry;
using Gossip.Mqtt.Topics;
using Gossip.Mqtt.Transport;
using Gossip.Mqtt.Wire;
using MQTTnet.Packets;

namespace Gossip.Mqtt.Connections;

/// <summary>The life of one connection. Whatever fails in it ends only this connection.</summary>
internal sealed class ClientConnection(
    ListenerContext context, AccessControl access, SessionHandover handover,
    IConnectionFactory factory, ClientLink link) : IDisposable
{
    /// <summary>
    /// A low limit on payloads must not refuse a SUBSCRIBE. This holds 2,000 filters of 128 bytes.
    /// </summary>
    public const int PacketLimitMin = 256 * 1024;

    /// <summary>
    /// How long a closing connection waits for its last messages to be stored and its last packets
    /// to be sent. It allows for two writes that each wait for an absent peer.
    /// </summary>
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Closing a socket with unread data resets it, which can destroy the last packet.
    /// </summary>
    private static readonly TimeSpan Linger = TimeSpan.FromSeconds(1);

    private readonly ConnectionControl _control = new(context, link.RemoteEndPoint, link.Arrivals);

    private readonly Admission _admission = access.Begin(link);

    private readonly PacketReader _reader =
        new(Math.Max(context.Options.MaxPacketBytes, PacketLimitMin));

    private readonly CancellationTokenSource _abort = new(Timeout.InfiniteTimeSpan, context.Time);

    /// <summary>Null until the client has been accepted.</summary>
    private Task? _sending;

    private volatile ClientRegistry.Claim? _claim;

    /// <summary>Null until the client has been accepted.</summary>
    private PacketInput? _input;

    /// <summary>Whether the last packet may be the answer to an invalid message.</summary>
    private bool _hasAnsweredInvalid;

    /// <summary>Whether a takeover or a shutdown has ended the reading before the last packet.
    /// </summary>
    private bool _wasCutOff;

    /// <summary>Whether the reading has ended while it waited for a write.</summary>
    private bool _wasHeldUp;

    /// <summary>The messages that were read, but still waited behind a write at the end.</summary>
    private IEnumerable<PendingWrite> _unwritten = [];

    private bool IsShuttingDown => _control.CloseReason == Reason.ServerShuttingDown;

    public async Task RunAsync(CancellationToken listenerStopped)
    {
        try
        {
            var (terms, revoked) = await ConnectHandshake
                .RunAsync(link, _reader, _admission, context.Options, NoteId)
                .ConfigureAwait(false);
            NameInLog(terms.Client);
            using var revocation = revoked.Register(Revoke);
            _admission.FollowUse(() => FindRightsInUse(terms));
            await RunSessionAsync(terms, revoked, listenerStopped).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            _control.Fail(e);
        }

        await SendLastPacketAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public void Dispose()
    {
        _admission.Dispose();
        _abort.Dispose();
    }

    /// <summary>The user name is left out, because a refused one may be a secret.</summary>
    private void NoteId(string id) => NameInLog(new("", id));

    private void NameInLog(ClientKey client) =>
        _control.Client = new ClientLabel(client, link.RemoteEndPoint);

    private RightsInUse FindRightsInUse(ConnectionTerms terms)
    {
        string?[] names = [terms.Will?.Name, terms.Publishing.LastName];
        return new([.. names.OfType<string>()], _claim?.Session?.ListFilters() ?? []);
    }

    private void Revoke()
    {
        _control.DiscardWill();
        _control.Refuse(Reason.NotAuthorized, _admission.Loss ?? "Its access was revoked.");
    }

    private async Task RunSessionAsync(
        ConnectionTerms terms, CancellationToken revoked, CancellationToken listenerStopped)
    {
        context.Reports.Input.Add(packets: 1, terms.ConnectBytes);
        var screen = factory.CreateScreen(_control, link.Input);
        SessionLifecycle? lifecycle = null;
        var expiry = terms.Expiry;
        try
        {
            var stored = await AdmitAsync(screen, terms, listenerStopped).ConfigureAwait(false);
            _control.Closing.ThrowIfCancellationRequested();
            var ticket = handover.Begin(terms.Client, _control, stored);
            _claim = ticket.Claim;
            lifecycle = factory.CreateLifecycle(ticket);
            link.Admit();
            await OpenAsync(lifecycle, terms, screen).ConfigureAwait(false);
            expiry = await ExchangePacketsAsync(ticket.Claim.Session!, lifecycle)
                .ConfigureAwait(false);
        }
        catch (Exception e)
        {
            _control.Fail(e);
        }

        try
        {
            await StoreEarlyMessagesAsync(terms, screen, revoked).ConfigureAwait(false);
        }
        finally
        {
            await (lifecycle?.CloseAsync(expiry) ?? Task.CompletedTask).ConfigureAwait(false);
        }
    }

    /// <summary>The client id is still claimed, so the messages keep their order.</summary>
    private async Task StoreEarlyMessagesAsync(
        ConnectionTerms terms, ConnectScreen screen, CancellationToken revoked)
    {
        var hasReadEnough = _input is { HasBegun: true } && !(_wasCutOff && _control.HasClientLeft);
        if (hasReadEnough || !EarlyMessages.AreOwedTo(_control))
        {
            if (_wasHeldUp || _unwritten.Any())
            {
                context.Reports.ReportLoss(
                    _control.Client, "Its connection has ended while they waited for a write.");
            }

            return;
        }

        if (_input is null)
        {
            context.Reports.ReportDisconnect(
                _control.Client, _control.CloseReason!.Value, hasDisconnected: false);
        }

        await (_claim?.EarlierReleased ?? Task.CompletedTask).ConfigureAwait(false);

        // Unless a later connection waits for this one, it may already have written newer values.
        var isOvertaken = _claim is null
            || _control is { CloseReason: Reason.SessionTakenOver, IsTakenOver: false };
        var sentAt = _input is { HasBegun: true }
            ? _control.WaitingSince ?? _control.TakenOverAt
            : screen.PausedSince ?? (isOvertaken ? screen.ArrivedAt : null);
        using var late = new CancellationTokenSource(context.Options.ConnectTimeout, context.Time);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(late.Token, revoked);
        var messages = factory.CreateEarlyMessages(_control, terms, sentAt);
        messages.Connection = _claim?.Session?.Record.Connection;
        messages.AddEarlier(_unwritten);
        await messages.StoreAsync(link.Input, _reader, stop.Token).ConfigureAwait(false);
    }

    /// <summary>A client that waits here is not in the registry, which closes all others.</summary>
    private async Task<SessionRecord?> AdmitAsync(
        ConnectScreen screen, ConnectionTerms terms, CancellationToken listenerStopped)
    {
        using var stop =
            CancellationTokenSource.CreateLinkedTokenSource(link.Dismissed, listenerStopped);
        try
        {
            return await screen.AdmitAsync(terms, stop.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (listenerStopped.IsCancellationRequested)
        {
            _control.Close(Reason.ServerShuttingDown);
            throw;
        }
    }

    /// <summary>
    /// The timeout cancels only this step. If it closed the connection, a client whose session was
    /// stored at the last moment would be accepted and then disconnected.
    /// </summary>
    private async Task OpenAsync(
        SessionLifecycle lifecycle, ConnectionTerms terms, ConnectScreen screen)
    {
        var (_, options, time, reports) = context;
        using var late = new CancellationTokenSource(options.ConnectTimeout, time);
        using var stop =
            CancellationTokenSource.CreateLinkedTokenSource(_control.Closing, late.Token);
        _control.NoteActivity();
        _control.Closing.ThrowIfCancellationRequested();
        try
        {
            var packets =
                await lifecycle.OpenAsync(terms, screen, stop.Token).ConfigureAwait(false);
            Array.ForEach(packets, Write);
            reports.ReportConnect(_control.Client, lifecycle.HasResumed, terms.KeepAlive);
        }
        catch (OperationCanceledException) when (late.IsCancellationRequested)
        {
            _control.Refuse(Reason.ServerBusy, "Its session was not stored in time.");
            throw;
        }
    }

    /// <summary>Returns the expiry that the session has at the end.</summary>
    private async Task<TimeSpan> ExchangePacketsAsync(
        ActiveSession session, SessionLifecycle lifecycle)
    {
        var sender = factory.CreateSender(session, link.Output);
        var recover = lifecycle.RecoverIfPausedAsync;
        var publishes = factory.CreateBatcher(session, sender, recover, _abort.Token);
        _input = new(context, _control, link.Input, _reader, recover);
        var subscriptions = factory.CreateSubscriptionChanges(session, sender);
        var receiver = new PacketReceiver(session, _input, sender, publishes, subscriptions);
        _control.NoteActivity();
        session.IsAccepted = true;
        _sending = sender.RunAsync(_abort.Token);
        try
        {
            await receiver.RunAsync().ConfigureAwait(false);
            _control.Close(Reason.Success);
            _wasCutOff = IsShuttingDown && !receiver.HasDisconnected;
        }
        catch (MqttRefusalException e) when (e.Publish is { } invalid)
        {
            publishes.RefuseInvalid(invalid, e);
            _hasAnsweredInvalid = true;
        }
        catch (OperationCanceledException) when (IsShuttingDown
            || _control is { CloseReason: Reason.SessionTakenOver, IsTakenOver: true })
        {
            _wasCutOff = true;
        }
        catch (Exception e)
        {
            _control.Fail(e);
        }

        context.Reports.ReportDisconnect(
            _control.Client, _control.CloseReason!.Value, receiver.HasDisconnected);
#pragma warning disable RS0030 // The source was created with the node's clock.
        _abort.CancelAfter(CloseTimeout);
#pragma warning restore RS0030
        await publishes.CloseAsync().ConfigureAwait(false);
        _unwritten = publishes.Unwritten;
        _wasHeldUp = receiver.IsHeldUp;
        sender.Bridge?.AdvanceCursor();
        sender.Finish();
        return receiver.Expiry;
    }

    private async Task SendLastPacketAsync()
    {
#pragma warning disable RS0030 // The source was created with the node's clock.
        _abort.CancelAfter(Linger);
#pragma warning restore RS0030
        await (_sending ?? Task.CompletedTask).ConfigureAwait(false);
        var last = _control.CloseReason is not ({ } reason and not Reason.Success) ? null
            : _sending is null ? Replies.RefuseConnect(reason, _reader.IsVersion5)
            : Replies.Disconnect(reason, _reader.IsVersion5);
        if (last is not null)
        {
            Write(last);
            await link.Output.FlushAsync(_abort.Token).ConfigureAwait(false);
        }

        if (last is not null || _hasAnsweredInvalid)
        {
            await link.Input.CopyToAsync(Stream.Null, _abort.Token).ConfigureAwait(false);
        }
    }

    private void Write(MqttPacket packet)
    {
        var bytes = Codec.Write(link.Output, packet, _reader.IsVersion5);
        context.Reports.Output.Add(packets: 1, bytes);
    }
}
