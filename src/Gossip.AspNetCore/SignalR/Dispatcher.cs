using Gossip.Actors;
using Gossip.AspNetCore.SignalR.Clients;
using Gossip.AspNetCore.SignalR.Instances;
using Gossip.AspNetCore.SignalR.Messages;
using Gossip.AspNetCore.SignalR.Reports;
using Microsoft.AspNetCore.SignalR.Protocol;

namespace Gossip.AspNetCore.SignalR;

/// <summary>Applies the messages of all instances to the clients of this one.</summary>
internal sealed class Dispatcher(Backplane backplane, BackplaneProblems problems) : IInboxHandler
{
    public void Handle(Sender sender, BackplaneMessage message, TimeSpan sentBy)
    {
        switch (message)
        {
            case Delivery delivery:
                Deliver(sender, delivery, sentBy);
                break;
            case PaceReport report:
                AcceptReport(sender, report);
                break;
            case Request { Kind: CallKind.Flush } request:
                backplane.Rounds.Answer(request);
                break;
            case Request request:
                Answer(sender, request, sentBy);
                break;
            case Reply reply:
                backplane.Rounds.Accept(sender, reply);
                backplane.Calls.Accept(sender, reply);
                break;
            case Cancellation cancellation:
                backplane.Results.Cancel(cancellation.Id);
                break;
        }
    }

    public void HandleLoss(Sender sender, long count, TimeSpan sentBy)
    {
        var closed = backplane.Hubs.CloseConnectedBy(sentBy);
        backplane.Calls.FailHeldBy(sender);
        if (closed > 0)
        {
            problems.ReportLoss(sender.Node, count, closed);
        }
    }

    public void HandleAbsence(Sender sender)
    {
        backplane.Calls.FailHeldBy(sender);
        backplane.Results.CancelAllOf(sender.Run);
        backplane.Rounds.Review();
    }

    /// <summary>Passes on a message of another instance or, without a sender, of this one.
    /// </summary>
    /// <returns>A task that completes when a message of this instance has left its batches.
    /// </returns>
    public Task Deliver(Sender? sender, Delivery delivery, TimeSpan sentBy)
    {
        var (hub, audience, message) = delivery;
        var (pauseBytes, passedOn) = backplane.Hubs.Find(hub)
            ?.Send(audience, message, sender?.Node, sentBy) ?? (0, Task.CompletedTask);
        if (pauseBytes > 0)
        {
            SendReport(new(sender?.Run ?? backplane.Context.Run, hub, audience, pauseBytes));
        }

        return passedOn;
    }

    private void AcceptReport(Sender sender, PaceReport report)
    {
        var hub = backplane.Hubs.Find(report.Hub);
        if (!report.IsKeepingUp && hub?.IsAnyKeepingUp(report.Audience) == true)
        {
            SendReport(report with { PauseBytes = 0 });
        }

        backplane.Pauses.Add(sender.Run, report);
    }

    private void SendReport(PaceReport report)
    {
        backplane.Pauses.Add(backplane.Context.Run, report);
        backplane.Outbox.PostUncounted(report);
    }

    private void Answer(Sender sender, Request request, TimeSpan sentBy)
    {
        // The caller has got an error by now. A removal still counts, since it takes a right away.
        var isExpired = backplane.Context.Now - sentBy > backplane.Context.Timeout;
        if (isExpired && request.Kind != CallKind.RemoveFromGroup)
        {
            return;
        }

        var hub = backplane.Hubs.Find(request.Hub);
        switch (request.Kind, hub?.Find(request.ConnectionId))
        {
            case (CallKind.AddToGroup, { } client):
                var join = backplane.BeginJoin(sender);
                hub!.AddToGroup(client, request.Group, new(sentBy, join.Excludes));
                _ = ConfirmJoinAsync(join, request);
                break;
            case (CallKind.RemoveFromGroup, { } client):
                hub!.RemoveFromGroup(client, request.Group);
                backplane.Outbox.Post(new Reply(request.Id, ReplyKind.Done));
                break;
            case (CallKind.Invoke, { } client):
                backplane.Outbox.Post(new Reply(request.Id, ReplyKind.Accepted));
                _ = RelayResultAsync(client, request, sender.Run);
                break;
            default:
                backplane.Calls.Decline(request);
                break;
        }
    }

    private async Task ConfirmJoinAsync(PendingJoin join, Request request)
    {
        await join.WaitAsync().ConfigureAwait(false);
        backplane.Outbox.Post(new Reply(request.Id, ReplyKind.Done));
    }

    private async Task RelayResultAsync(LocalClient client, Request request, long caller)
    {
        // Only the caller knows the type of the result.
        using var open = backplane.Results.Open(request.Id, client.Id, typeof(RawResult), caller);
        var completion = await open.AskAsync(client, request.Message).ConfigureAwait(false);
        try
        {
            backplane.Window.Post(completion is { HasResult: true }
                ? new Reply(request.Id, ReplyKind.Result)
                {
                    Result = HubPayload.Serialize(completion, [client.Protocol]),
                }
                : ErrorReply(completion is null ? "Connection disconnected." : completion.Error));
        }
        catch (Exception e)
        {
            backplane.Outbox.Post(ErrorReply(e is GossipException
                ? e.Message
                : "The client's result cannot be passed on to another instance."));
        }

        Reply ErrorReply(string? error) => new(request.Id, ReplyKind.Error) { Error = error ?? "" };
    }
}
