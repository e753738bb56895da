using System.Collections.Concurrent;
using System.Diagnostics;
using Gossip.Actors.Features.Fleets;

namespace Gossip.Actors.Features.Requests;

/// <summary>
/// Request and reply for a node: it checks the application's calls, and runs its responders. The
/// section "Requests" of docs/internals/protocol.md describes the exchange. Thread-safe.
/// </summary>
internal sealed class RequestService
{
    private readonly GossipNode _node;
    private readonly RequestParts _parts;
    private readonly RequestChannels _channels;
    private readonly ConcurrentDictionary<RunningResponder, bool> _responders = new();
    private volatile bool _hasHadResponder;

    public RequestService(
        GossipNode node, NodeFrame frame, SiteRoster sites, TopicAdministration administration,
        Publisher publisher)
    {
        var (context, topics, facts) = (frame.Node, frame.Topics, frame.Facts);
        var access = new RequestAccess(
            context, topics, facts, node.HubTopics, sites,
            () => node.PeerExpectations.ExpectsPeers);
        _node = node;
        _parts = new(
            context, node.Jobs, topics, administration, publisher, node.Incoming, node.Messages,
            access, frame.Effects.Direct);
        _channels = new(_parts, facts);
        frame.Problems.AddSource(FindProblems);
        frame.Lifecycle.OnStop(StopStage.Intake, stop => StopAsync(stop.Plan));
    }

    public RequestCounters Counters => _parts.Counters;

    public DirectRoutes Routes => _parts.Routes;

    public IEnumerable<Responder> Responders => _responders.Select(each => each.Key.Responder);

    public IEnumerable<NodeProblem> FindProblems() =>
        Responders.Select(responder => responder.Problem).OfType<NodeProblem>();

    public async Task<Message<TReply>> RequestAsync<TRequest, TReply>(
        string topic, TRequest request, GossipRequestOptions options, CancellationToken stop)
        where TRequest : notnull
        where TReply : notnull
    {
        using var span = MessageTracing.StartRequest(topic);
        try
        {
            var reply = await SendAsync<TRequest, TReply>(topic, request, options, span, stop)
                .ConfigureAwait(false);
            MessageTracing.LinkReply(span, reply.Content);
            var message =
                reply.Read<TReply>(_parts.Types, "The request was answered, but the reply");
            Counters.CountCall(null);
            return message;
        }
        catch (Exception e)
        {
            MessageTracing.Fail(span, e);
            Counters.CountCall(e);
            throw;
        }
    }

    public async Task<RunningResponder> StartResponderAsync<TRequest, TReply>(
        string topic, Func<Message<TRequest>, CancellationToken, Task<TReply>> respond,
        ResponderOptions options, CancellationToken stop)
        where TRequest : notnull
        where TReply : notnull
    {
        options = options with
        {
            LeaveTimeout = _node.Lifecycle.Plan.LeaveTime(options.LeaveTimeout),
        };
        var handler = new RequestHandler.Of<TRequest, TReply>(_parts, respond)
        {
            IsRelay = options.IsRelay,
        };
        var topics = await FindTopicsAsync(topic, stop).ConfigureAwait(false);
        var channels = await Task.WhenAll(
                topics.Initial.Select(joined => _channels.OpenAsync(joined.Id, stop).AsTask()))
            .AbandonOn(stop).ConfigureAwait(false);
        _parts.Publisher.ThrowIfClosed();
        Array.ForEach(channels, channel => _node.Conditions.AddResponder(channel.Topic.Id));

        var running = new RunningResponder(new(_parts, topic, handler, options), this);
        _responders[running] = true;
        _hasHadResponder = true;
        running.Responder.Start();

        // The jobs of the topics attach it too, but only after this call has returned.
        Array.ForEach(channels, running.Responder.Attach);
        running.Start(topics, topic);
        return running;
    }

    /// <summary>Stops all responders, while the node can still read and publish.</summary>
    private async Task StopAsync(StopPlan plan)
    {
        if (_hasHadResponder)
        {
            await Task.WhenAll(_responders.Keys.Select(running => running.StopAsync(plan.Handlers)))
                .WaitAsync(plan.Responders, _parts.Context.Time)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Routes.FlushAsync(plan.Replies).ConfigureAwait(false);
        }
    }

    private async Task<ChannelMessage> SendAsync<TRequest, TReply>(
        string topic, TRequest request, GossipRequestOptions options, Activity? span,
        CancellationToken stop)
        where TRequest : notnull
        where TReply : notnull
    {
        stop.ThrowIfCancellationRequested();
        var deadline = _parts.Context.Now.Elapsed + options.Timeout;
        new MessageReader<TReply>(_parts.Types).ThrowIfSelectsNothing();
        var content = _parts.Serialize(
            request, new PublishOptions { Subject = options.Subject, Headers = options.Headers });
        MessageTracing.Describe(span, content);

        var named = Resolve(topic);
        RequestChannels.ThrowIfReserved(named.Name);
        _parts.Publisher.ThrowIfClosed();
        var opening = JoinAndOpenAsync(named, stop).AbandonOn(stop);
        if (!opening.IsCompleted)
        {
            await WaitForJoinAsync(opening, named.Name, deadline).ConfigureAwait(false);
        }

        var channel = await opening.ConfigureAwait(false);
        var reply = channel.Caller.RequestAsync(content, options, deadline, stop);
        if (RunningRequest.Current is { } outer
            && outer.Responder.TakesOwn(channel, RequestKind.OfRequest(content)))
        {
            await outer.Responder.WatchNestedCallAsync(outer, reply).ConfigureAwait(false);
        }

        return await reply.ConfigureAwait(false);
    }

    private async Task<RequestChannel> JoinAndOpenAsync(TopicText topic, CancellationToken stop)
    {
        if (IsNewDurablePublic(topic))
        {
            // A request needs only the companion, so it does not depend on the store.
            var source = TopicRef.Public(topic.Name);
            if (!await _node.DeferredJoins.TryJoinAsync(source.Id, JoinAsync, stop)
                .ConfigureAwait(false))
            {
                return await _channels.OpenUnjoinedAsync(source, stop).ConfigureAwait(false);
            }
        }

        await _node.UseAsync(topic, stop).ConfigureAwait(false);
        return await _channels.OpenAsync(_parts.Topics.IdOf(topic.Name), stop)
            .ConfigureAwait(false);

        Task JoinAsync() => _node.UseAsync(topic, _parts.Context.Stopping);
    }

    private bool IsNewDurablePublic(TopicText topic) =>
        !_parts.Topics.IsReady(topic.Name)
        && topic is { Id: null, Name: { IsPublic: true, IsInMemory: false } }
        && !_node.HubTopics.CreatesOnUse(topic.Name);

    /// <summary>A join continues after the deadline, so that the next request need not wait.
    /// </summary>
    /// <exception cref="GossipException">request-timeout.</exception>
    private async Task WaitForJoinAsync(Task join, TopicName topic, TimeSpan deadline)
    {
        var left = deadline - _parts.Context.Now.Elapsed;
        var ended = ObserveAsync(join);
        await ended.WaitAsync(left > TimeSpan.Zero ? left : TimeSpan.Zero, _parts.Context.Time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!join.IsCompleted
            || (join.IsCompletedSuccessfully && _parts.Context.Now.Elapsed >= deadline))
        {
            throw new GossipException(
                GossipErrorCodes.RequestTimeout,
                $"This node has not joined topic '{topic}' in time, so the request was not sent. "
                + "Try again, and check the disk if this repeats.");
        }

        // Nobody else sees a failure that comes after the deadline.
        static async Task ObserveAsync(Task task) =>
            await task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Gives a site that never existed the same code as one that was removed.</summary>
    private TopicText Resolve(string topic)
    {
        try
        {
            return _node.Resolve(topic);
        }
        catch (GossipException e) when (e.Code == GossipErrorCodes.TopicUnknown
            && FleetTopics.SiteOf(topic) is { } site && _node.HubTopics.FindSite(site) is [])
        {
            throw new GossipException(
                GossipErrorCodes.SiteUnknown,
                $"There is no site '{site}'. To see all, run: gossip fleet list", e);
        }
    }

    private async Task<MatchingTopics> FindTopicsAsync(string topic, CancellationToken stop)
    {
        if (_node.PatternOf(topic) is { } pattern)
        {
            return _node.TopicsMatching(pattern.Matches);
        }

        RequestChannels.ThrowIfReserved(TopicText.Validate(topic));
        var joined = await _node.UseAsync(topic, stop).ConfigureAwait(false);
        return _node.TopicsMatching(name => name == joined);
    }

    /// <summary>Keeps a responder in the channel of a topic, also if that is opened again.
    /// </summary>
    private async Task ServeAsync(Responder responder, JoinedTopic topic, CancellationToken stop)
    {
        while (!_parts.Jobs.IsNodeStopping)
        {
            // An attempt to leave the topic can still fail.
            if (!_parts.Topics.IsStopped(topic.Id))
            {
                var channel = await _channels.OpenAsync(topic.Id, stop).ConfigureAwait(false);
                responder.Attach(channel);
                await channel.Ended.WaitAsync(stop)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                responder.Detach(channel);
            }

            await Task.Delay(ResponderDirectory.SearchInterval, _parts.Context.Time, stop)
                .ConfigureAwait(false);
        }
    }

#pragma warning disable CA1001 // A source without a timer or a wait handle holds no resources.
    internal sealed class RunningResponder(Responder responder, RequestService service)
#pragma warning restore CA1001
        : IAsyncDisposable
    {
        private readonly CancellationTokenSource _stopped = new();
        private Task _serving = Task.CompletedTask;

        public Responder Responder => responder;

        public void Start(MatchingTopics topics, string name) => _serving = topics.RunAsync(
            $"The responder of '{name}'", "responder",
            topic => stop => service.ServeAsync(responder, topic, stop), _stopped.Token);

        public async ValueTask DisposeAsync()
        {
            if (service._responders.ContainsKey(this))
            {
                await StopAsync(TimeSpan.MaxValue).ConfigureAwait(false);
            }
        }

        /// <summary>It can be called again with a shorter limit, which then ends both calls.
        /// </summary>
        public async Task StopAsync(TimeSpan limit)
        {
            await responder.StopAsync(limit).ConfigureAwait(false);
            await _stopped.CancelAsync().ConfigureAwait(false);
            await _serving.ConfigureAwait(false);
            service._responders.TryRemove(this, out _);
        }
    }
}
