using System.Diagnostics.CodeAnalysis;
using Gossip.AspNetCore.SignalR.Clients;
using Gossip.AspNetCore.SignalR.Messages;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;
using Microsoft.Extensions.Options;

namespace Gossip.AspNetCore.SignalR;

/// <summary>
/// What SignalR calls for one hub. It serves this instance's clients directly, and reaches all
/// others through the <see cref="Backplane"/>.
/// </summary>
internal sealed class GossipHubLifetimeManager<THub>(
    BackplaneService service, IHubProtocolResolver resolver, IOptions<HubOptions> allHubs,
    IOptions<HubOptions<THub>> thisHub, IOptions<GossipBackplaneOptions> options)
    : HubLifetimeManager<THub>
    where THub : Hub
{
    /// <summary>Unlike the full name, it has no assembly versions in type arguments.</summary>
    private static readonly string HubName = typeof(THub).ToString();

    private readonly IHubProtocol[] _protocols =
    [
        .. (thisHub.Value.SupportedProtocols ?? allHubs.Value.SupportedProtocols ?? [])
            .Select(name => resolver.GetProtocol(name, null)).OfType<IHubProtocol>().Distinct(),
    ];

    public override async Task OnConnectedAsync(HubConnectionContext connection)
    {
        var backplane = await service.GetAsync(CancellationToken.None).ConfigureAwait(false);
        var context = backplane.Context;
        var client = new LocalClient(
            connection, context.Now, options.Value.ClientBufferBytes, context.Logger);
        connection.Features.Set(client);
        backplane.Hubs.Open(HubName).Add(client);
        if (service.IsHostStopping)
        {
            // SignalR closes its connections only once, and the web server accepts more while the
            // node's handlers finish. It would then wait for them until the host's timeout.
            client.TryClose();
            return;
        }

        await backplane.Introduced.ConfigureAwait(false);
    }

    public override Task OnDisconnectedAsync(HubConnectionContext connection)
    {
        service.Current?.Hubs.Find(HubName)?.Remove(connection.ConnectionId);
        return Task.CompletedTask;
    }

    public override Task SendAllAsync(
        string methodName, object?[] args, CancellationToken cancellationToken = default) =>
        SendAllExceptAsync(methodName, args, [], cancellationToken);

    public override Task SendAllExceptAsync(
        string methodName, object?[] args, IReadOnlyList<string> excludedConnectionIds,
        CancellationToken cancellationToken = default) =>
        SendAsync(Audience.All(excludedConnectionIds), methodName, args, cancellationToken);

    public override Task SendConnectionAsync(
        string connectionId, string methodName, object?[] args,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(connectionId);
        return service.Current?.Hubs.Find(HubName)?.Find(connectionId) is { } client
            ? SendDirectAsync(client, new(methodName, args), cancellationToken)
            : SendConnectionsAsync([connectionId], methodName, args, cancellationToken);
    }

    public override Task SendConnectionsAsync(
        IReadOnlyList<string> connectionIds, string methodName, object?[] args,
        CancellationToken cancellationToken = default) =>
        SendAsync(Audience.Connections(connectionIds), methodName, args, cancellationToken);

    public override Task SendGroupAsync(
        string groupName, string methodName, object?[] args,
        CancellationToken cancellationToken = default) =>
        SendGroupExceptAsync(groupName, methodName, args, [], cancellationToken);

    public override Task SendGroupExceptAsync(
        string groupName, string methodName, object?[] args,
        IReadOnlyList<string> excludedConnectionIds, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(groupName);
        var audience = Audience.Groups([groupName], excludedConnectionIds);
        return SendAsync(audience, methodName, args, cancellationToken);
    }

    public override Task SendGroupsAsync(
        IReadOnlyList<string> groupNames, string methodName, object?[] args,
        CancellationToken cancellationToken = default) =>
        SendAsync(Audience.Groups(groupNames, []), methodName, args, cancellationToken);

    public override Task SendUserAsync(
        string userId, string methodName, object?[] args,
        CancellationToken cancellationToken = default) =>
        SendUsersAsync([userId], methodName, args, cancellationToken);

    public override Task SendUsersAsync(
        IReadOnlyList<string> userIds, string methodName, object?[] args,
        CancellationToken cancellationToken = default) =>
        SendAsync(Audience.Users(userIds), methodName, args, cancellationToken);

    public override async Task AddToGroupAsync(
        string connectionId, string groupName, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(connectionId);
        ArgumentNullException.ThrowIfNull(groupName);
        var backplane = await service.GetAsync(cancellationToken).ConfigureAwait(false);
        var hub = backplane.Hubs.Open(HubName);
        if (hub.Find(connectionId) is { } client)
        {
            var join = backplane.BeginJoin(caller: null);
            hub.AddToGroup(client, groupName, new(backplane.Context.Now, join.Excludes));
            await join.WaitAsync().ConfigureAwait(false);
            return;
        }

        var request = RequestFor(backplane, CallKind.AddToGroup, connectionId);
        var reply = await backplane.Calls
            .AskAsync(request with { Group = groupName }, cancellationToken).ConfigureAwait(false);
        if (reply.Kind == ReplyKind.NotHere)
        {
            throw NotFound(connectionId);
        }
    }

    public override async Task RemoveFromGroupAsync(
        string connectionId, string groupName, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(connectionId);
        ArgumentNullException.ThrowIfNull(groupName);
        var backplane = await service.GetAsync(cancellationToken).ConfigureAwait(false);
        var hub = backplane.Hubs.Open(HubName);
        if (hub.Find(connectionId) is { } client)
        {
            hub.RemoveFromGroup(client, groupName);
            return;
        }

        // A connection that does not exist is in no group, so any reply means success.
        var request = RequestFor(backplane, CallKind.RemoveFromGroup, connectionId);
        await backplane.Calls
            .AskAsync(request with { Group = groupName }, cancellationToken).ConfigureAwait(false);
    }

    public override async Task<T> InvokeConnectionAsync<T>(
        string connectionId, string methodName, object?[] args, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(connectionId);
        var backplane = await service.GetAsync(CancellationToken.None).ConfigureAwait(false);
        var request = RequestFor(backplane, CallKind.Invoke, connectionId);
        var invocation = new InvocationMessage(request.Id, methodName, args);
        using var open = backplane.Results.Open(request.Id, connectionId, typeof(T), caller: null);
        using var onCancel = cancellationToken.Register(open.Cancel);
        var completion = await (backplane.Hubs.Find(HubName)?.Find(connectionId) is { } client
            ? InvokeLocalAsync(client, invocation, open)
            : InvokeRemoteAsync(backplane, request, invocation, open)).ConfigureAwait(false);
        return completion.HasResult
            ? (T)completion.Result!
            : throw new HubException(completion.Error);
    }

    public override Task SetConnectionResultAsync(string connectionId, CompletionMessage result)
    {
        service.Current?.Results.Complete(connectionId, result);
        return Task.CompletedTask;
    }

    public override bool TryGetReturnType(string invocationId, [NotNullWhen(true)] out Type? type)
    {
        type = service.Current?.Results.FindType(invocationId);
        return type is not null;
    }

    private static Request RequestFor(Backplane backplane, CallKind kind, string connectionId) =>
        new(backplane.Context.NextId(), kind, HubName, connectionId);

    private static IOException NotFound(string connectionId) =>
        new($"Connection '{connectionId}' does not exist.");

    private static async Task SendDirectAsync(
        LocalClient client, InvocationMessage invocation, CancellationToken stop)
    {
        stop.ThrowIfCancellationRequested();
        var message = HubPayload.Serialize(invocation, [client.Protocol]);
        await client.SendDirectAsync(message).WaitAsync(stop).ConfigureAwait(false);
    }

    /// <summary>
    /// The sender may abort a recipient next, which discards what its connection has not taken. A
    /// hub method usually aborts its own caller, so it also waits if that connection is full.
    /// </summary>
    private static Task DeliverAsync(Backplane backplane, Delivery delivery)
    {
        var (context, caller) = (backplane.Context, CallerFilter.Caller);
        var countBefore = caller?.QueuedCount;
        var passedOn = backplane.Dispatcher.Deliver(sender: null, delivery, context.Now);
        return caller is null || caller.QueuedCount == countBefore
            ? passedOn
            : Task.WhenAll(passedOn, caller.CatchUpAsync(context.CallerTime, context.Time));
    }

    private static async Task<CompletionMessage> InvokeLocalAsync(
        LocalClient client, InvocationMessage invocation, OpenInvocation open) =>
        await open.AskAsync(client, HubPayload.Serialize(invocation, [client.Protocol]))
            .ConfigureAwait(false)
        ?? throw new IOException($"Connection '{client.Id}' disconnected.");

    private async Task<CompletionMessage> InvokeRemoteAsync(
        Backplane backplane, Request request, InvocationMessage invocation, OpenInvocation open)
    {
        var message = HubPayload.Serialize(invocation, _protocols);
        using var ended = new CancellationTokenSource();
        var asking = backplane.Calls.AskAsync(request with { Message = message }, ended.Token);
        if (await Task.WhenAny(asking, open.Answer).ConfigureAwait(false) != asking)
        {
            await ended.CancelAsync().ConfigureAwait(false);
            return (await open.Answer.ConfigureAwait(false))!;
        }

        var reply = await asking.ConfigureAwait(false);
        return reply.Kind switch
        {
            ReplyKind.NotHere => throw NotFound(request.ConnectionId),
            ReplyKind.Result => reply.Result.ParseCompletion(_protocols, request.Id, open.Type),
            _ => CompletionMessage.WithError(request.Id, reply.Error),
        };
    }

    /// <summary>As with Redis, a canceled token does not keep the message from being sent.
    /// </summary>
    private async Task SendAsync(
        Audience audience, string methodName, object?[] args, CancellationToken stop)
    {
        var backplane = await service.GetAsync(stop).ConfigureAwait(false);
        var hub = backplane.Hubs.Open(HubName);
        var onlyRecipient =
            audience is { Kind: AudienceKind.Connections, Names: [var id] } ? hub.Find(id) : null;
        var protocols = onlyRecipient is null ? _protocols : [onlyRecipient.Protocol];
        var message = HubPayload.Serialize(new InvocationMessage(methodName, args), protocols);

        // The other instances go first, so that nobody gets a message that is too large for them.
        var delivery = new Delivery(HubName, audience, message);
        var queued = onlyRecipient is null ? backplane.QueueAsync(delivery) : Task.CompletedTask;
        await DeliverAsync(backplane, delivery).ConfigureAwait(false);
        await queued.WaitAsync(stop).ConfigureAwait(false);
        if (backplane.Pauses.Find(HubName, audience) is { Ticks: > 0 } pause)
        {
            await Task.Delay(pause, backplane.Context.Time, stop).ConfigureAwait(false);
        }
    }
}
