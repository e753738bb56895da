using Gossip.Actors;
using Gossip.Actors.Api.Contracts;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.AspNetCore.Contracts;
using static Gossip.AspNetCore.Api.JsonAnswer;

namespace Gossip.AspNetCore.Api;

/// <summary>Routes with which clients take and settle the work of consumer groups.</summary>
internal sealed class GroupWorkRoutes(
    GossipNode node, TimeProvider time, CancellationToken stopping)
{
    /// <summary>The tokens of one fetch and an error fit into the body of one request.</summary>
    private const int MessagesMax = 500;

    /// <summary>Proxies commonly end a request that is silent for a minute.</summary>
    private const int WaitSecondsMax = 50;

    /// <summary>A client that disappears holds buckets this long. Longer work is extended.
    /// </summary>
    private const int AckTimeoutSecondsMax = 300;

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Topic, string Group), SharedGroupWorker> _workers = [];

    public void Map(IEndpointRouteBuilder routes)
    {
        const string one = GroupRoutes.One;
        routes.MapPost($"{one}/fetch", FetchAsync)
            .AcceptsPattern()
            .ReadsBody()
            .ReadsQuery(FilterQuery.Names)
            .Needs(Scope.Read);
        routes.MapPost($"{one}/leave", Json(LeaveAsync)).AcceptsPattern().Needs(Scope.Read);
        routes.MapDelete(one, Json(DeleteAsync)).Needs(Scope.Admin);
        MapSettle("acknowledge", (worker, tokens, _) => worker.AcknowledgeAsync(tokens));
        MapSettle("reject", (worker, tokens, asked) => worker.RejectAsync(
            tokens, asked.Error ?? "The client rejected the message.", asked.Permanent == true));
        MapSettle("release", (worker, tokens, _) => worker.ReleaseAsync(tokens));
        MapSettle("extend", (worker, tokens, _) => Task.FromResult(worker.Extend(tokens)));

        void MapSettle(
            string verb, Func<SharedGroupWorker, long[], SettleRequestShape, Task<int>> settle) =>
            routes.MapPost($"{one}/{verb}", Json(async context =>
            {
                var name = ConsumedBy(context);
                var (tokens, asked) = await ReadTokensAsync(context, verb == "reject");
                return new SettledShape(
                    Find(name) is { } worker ? await settle(worker, tokens, asked) : 0);
            })).AcceptsPattern().ReadsBody().Needs(Scope.Read);
    }

    private static async Task<(long[] Tokens, SettleRequestShape Asked)> ReadTokensAsync(
        HttpContext context, bool isRejection)
    {
        var expected = isRejection
            ? "{\"tokens\":[N],\"error\":TEXT,\"permanent\":BOOLEAN}"
            : "{\"tokens\":[N]}";
        var asked =
            await RequestBody.ReadJsonAsync(context, ApiJson.Shared.SettleRequestShape, expected);
        return asked is { Tokens: { } tokens }
            && (isRejection || asked is { Error: null, Permanent: null })
            ? (tokens, asked)
            : throw ApiException.Invalid("body-invalid", $"Expected {expected}.");
    }

    private static async Task<FetchRequestShape> ReadFetchAsync(HttpContext context)
    {
        var asked = await RequestBody.ReadJsonAsync(
            context, ApiJson.Shared.FetchRequestShape, "{\"max\":N,\"waitSeconds\":N}") ?? new();
        Require("max", asked.Max, 1, MessagesMax);
        Require("waitSeconds", asked.WaitSeconds, 0, WaitSecondsMax);
        Require("ackTimeoutSeconds", asked.AckTimeoutSeconds, 1, AckTimeoutSecondsMax);
        return asked;

        static void Require(string field, double value, int min, int max)
        {
            if (value < min || value > max)
            {
                throw ApiException.Invalid("body-invalid", $"{field} must be {min} to {max}.");
            }
        }
    }

    private (string Topic, string Group) ConsumedBy(HttpContext context)
    {
        ApiCaller.CheckConsumer(context, "take or settle the work of a consumer group");
        return GroupRoutes.NameOf(context, node);
    }

    private async Task FetchAsync(HttpContext context)
    {
        var name = ConsumedBy(context);
        var filter = FilterQuery.Read(context.Request.Query);
        var asked = await ReadFetchAsync(context);
        var start = await StartOfAsync(asked, name, context.RequestAborted);
        using var ended =
            CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, stopping);
        while (true)
        {
            ended.Token.ThrowIfCancellationRequested();
            var worker = FindOrStart(name, filter, start);
            if (await worker.TryFetchAsync(asked, filter, ended.Token) is { } messages)
            {
                await AnswerAsync(context, worker, messages);
                return;
            }

            await worker.Left.WaitAsync(ended.Token);
        }
    }

    /// <summary>Only a new group uses the start, so a position is checked only then.</summary>
    private async Task<StartAt> StartOfAsync(
        FetchRequestShape asked, (string Topic, string Group) name, CancellationToken stop)
    {
        var start =
            asked.Start is null ? StartAt.Beginning : GroupStartBody.Read(asked.Start, time);
        if (TopicPattern.IsPattern(name.Topic) && !PatternStart.IsPossible(start))
        {
            throw ApiException.Invalid("position-invalid", PatternStart.Refusal);
        }

        if (start is StartAt.AtOffset && node.Groups.Find(name.Topic, name.Group) is null)
        {
            await GroupStartBody.CheckAsync(start, node, name.Topic, stop);
        }

        return start;
    }

    /// <summary>Messages that certainly did not reach the client need no timeout.</summary>
    private async Task AnswerAsync(
        HttpContext context, SharedGroupWorker worker, FetchedMessage[] messages)
    {
        try
        {
            // The caller's token may have been revoked during the wait.
            _ = ConsumedBy(context);
            context.RequestAborted.ThrowIfCancellationRequested();
            await WriteAsync(context, StatusCodes.Status200OK,
                new FetchedShape([.. messages.Select(FetchedMessageShape.Of)]));
        }
        catch (Exception e) when (e is OperationCanceledException or IOException or ApiException)
        {
            await worker.ReleaseAsync([.. messages.Select(message => message.Token)]);
            throw;
        }
    }

    /// <summary>A worker that is alone stays, because starting again would take longer.</summary>
    private Task<GroupLeaveShape> LeaveAsync(HttpContext context)
    {
        var name = ConsumedBy(context);
        var selects = GroupRoutes.Selection(name.Topic, node);
        var hasOthers = node.Groups.List().Any(
            group => group.Name == name.Group && group.Workers.Count > 1 && selects(group.Topic));
        return Task.FromResult(
            new GroupLeaveShape(hasOthers && Find(name)?.TryClose(idle: TimeSpan.Zero) == true));
    }

    /// <summary>The worker of clients that have gone must not prevent the deletion.</summary>
    private async Task<GroupDeletedShape> DeleteAsync(HttpContext context)
    {
        var name = GroupRoutes.NameOf(context, node);
        if (Find(name) is { } worker && worker.TryClose(idle: TimeSpan.Zero))
        {
            await worker.Left.WaitAsync(context.RequestAborted);
        }

        await node.Groups.DeleteAsync(name.Topic, name.Group, context.RequestAborted);
        return new(name.Topic, name.Group);
    }

    private SharedGroupWorker? Find((string, string) name)
    {
        lock (_gate)
        {
            return _workers.GetValueOrDefault(name);
        }
    }

    private SharedGroupWorker FindOrStart(
        (string Topic, string Group) name, MessageSelector? filter, StartAt start)
    {
        lock (_gate)
        {
            if (Find(name) is { Left.IsCompleted: false } running)
            {
                return running;
            }

            foreach (var (gone, _) in _workers.Where(w => w.Value.Left.IsCompleted).ToArray())
            {
                _workers.Remove(gone);
            }

            return _workers[name] =
                new(node.Groups, name.Topic, name.Group, filter, start, time, stopping);
        }
    }
}
