using Gossip.Actors.Api.Packages;
using Gossip.AspNetCore.SignalR.Messages;

namespace Gossip.AspNetCore.SignalR.Instances;

/// <summary>This instance's requests for connections that it does not have. Thread-safe.</summary>
internal sealed class RemoteCalls(
    InstanceContext context, BackplaneOutbox outbox, SendWindow window, Roster roster)
{
    private const string HolderIsGone = "Its instance has stopped, or cannot be reached.";

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Call> _open = [];
    private volatile bool _hasAsked;

    public bool HasAsked => _hasAsked;

    /// <summary>
    /// Returns the last reply of the instance that has the connection, or
    /// <see cref="ReplyKind.NotHere"/> if no instance has it.
    /// </summary>
    /// <exception cref="IOException">An instance that may have it does not answer.</exception>
    public async Task<Reply> AskAsync(Request request, CancellationToken stop)
    {
        _hasAsked = true;
        var call = new Call(request);
        lock (_gate)
        {
            _open.Add(request.Id, call);
        }

        Reply? reply = null;
        try
        {
            await window.SendAsync(request).WaitAsync(stop).ConfigureAwait(false);
            lock (_gate)
            {
                call.SentAt = context.Now;
            }

            EndIfDeclinedByAll(call, roster.FindNodesToAsk());
            reply = await call.Outcome.Task.WaitAsync(stop).ConfigureAwait(false);
            return reply;
        }
        finally
        {
            // If the send has failed, nobody else observes a failure of the outcome.
            call.Outcome.TrySetCanceled(CancellationToken.None);
            _ = call.Outcome.Task.Exception;

            // The request may yet reach the client's instance, which would then wait for ever.
            if (request.Kind == CallKind.Invoke && reply is null or { Kind: ReplyKind.NotHere })
            {
                window.Post(new Cancellation(request.Id));
            }

            using var scope = _gate.EnterScope();
            _open.Remove(request.Id);
        }
    }

    /// <summary>Tells a caller that the connection is not here, and where else it can be.</summary>
    public void Decline(Request request) => outbox.Post(new Reply(request.Id, ReplyKind.NotHere)
    {
        OtherRuns = roster.RunsWithClients,
        MayLackInstances = roster.MayLackInstances,
    });

    public void Accept(Sender sender, Reply reply)
    {
        using var scope = _gate.EnterScope();
        if (!_open.TryGetValue(reply.Id, out var call))
        {
            return;
        }

        switch (reply.Kind)
        {
            case ReplyKind.NotHere:
                call.NoteDecline(sender, reply);
                EndIfDeclinedByAll(call, roster.FindNodesToAsk());
                break;
            case ReplyKind.Accepted when sender.State is SenderState.Lost or SenderState.Ended:
                // The reply was late, and no further change of its sender would end the call.
                call.Fail(HolderIsGone);
                break;
            case ReplyKind.Accepted:
                call.Holder = sender;
                break;
            default:
                call.Outcome.TrySetResult(reply);
                break;
        }
    }

    /// <summary>Fails the calls that wait for the result of a client of another instance.</summary>
    public void FailHeldBy(Sender sender)
    {
        foreach (var call in Find(call => call.Holder == sender))
        {
            call.Fail(HolderIsGone);
        }
    }

    /// <summary>Ends the calls for which no further reply is expected.</summary>
    public void Review()
    {
        var nodes = roster.FindNodesToAsk();
        foreach (var call in Find(call => call is { Holder: null, SentAt: not null }))
        {
            EndIfDeclinedByAll(call, nodes);
            if (context.Now - call.SentAt > context.Timeout)
            {
                call.Fail($"An instance did not answer within {context.Timeout.TotalSeconds} s.");
            }
        }
    }

    public void Close() =>
        Find(_ => true).ForEach(
            call => call.Outcome.TrySetException(BackplaneOutbox.CreateStoppedError()));

    private List<Call> Find(Func<Call, bool> condition)
    {
        using var scope = _gate.EnterScope();
        return [.. _open.Values.Where(condition)];
    }

    private void EndIfDeclinedByAll(Call call, string[] nodes)
    {
        using var scope = _gate.EnterScope();

        // If a test's clock stands still, no heartbeat would end the call after the wait.
        var awaitsDials = Clocks.IsReal(context.Time) && roster.AwaitsDials;
        if (call.Request.Kind == CallKind.Invoke && nodes is [] && !awaitsDials && roster.IsAlone)
        {
            // Unlike a change of a group, this fails at once with Redis too.
            call.Outcome.TrySetResult(new(call.Request.Id, ReplyKind.NotHere));
            return;
        }

        if (!roster.HasCaughtUp || call.Holder is not null || !call.Declined.IsSupersetOf(nodes))
        {
            return;
        }

        var isAnySilent =
            !call.DeclinedRuns.IsSupersetOf(roster.FindPossibleRuns(call.ReportedRuns));
        if (roster.HasLost || (!call.HasFullReport && roster.MayLackInstances)
            || (isAnySilent && context.Now - call.SentAt > context.AnswerTime))
        {
            call.Fail("It does not exist, or is on an instance that cannot be reached.");
        }
        else if (!isAnySilent)
        {
            call.Outcome.TrySetResult(new(call.Request.Id, ReplyKind.NotHere));
        }
    }

    private sealed record Call(Request Request)
    {
        /// <summary>It is null while the request waits behind earlier messages.</summary>
        public TimeSpan? SentAt { get; set; }

        /// <summary>The nodes that do not have the connection.</summary>
        public HashSet<string> Declined { get; } = [];

        public HashSet<long> DeclinedRuns { get; } = [];

        /// <summary>The runs that may have the connection, according to those that do not.
        /// </summary>
        public HashSet<long> ReportedRuns { get; } = [];

        /// <summary>Whether one of those reports is from an instance that knows all others.
        /// </summary>
        public bool HasFullReport { get; private set; }

        /// <summary>The instance that is invoking the client, for as long as that takes.</summary>
        public Sender? Holder { get; set; }

        public TaskCompletionSource<Reply> Outcome { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void NoteDecline(Sender sender, Reply reply)
        {
            Declined.Add(sender.Node);
            DeclinedRuns.Add(sender.Run);
            ReportedRuns.UnionWith(reply.OtherRuns);
            HasFullReport |= !reply.MayLackInstances;
        }

        public void Fail(string reason) => Outcome.TrySetException(
            new IOException($"Connection '{Request.ConnectionId}' is not available. {reason}"));
    }
}
