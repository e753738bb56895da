using System.Collections.Concurrent;
using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Features.Entities.Running;
using Gossip.Actors.Node.Deletion;
using Gossip.Actors.Protocol;
using Gossip.AspNetCore.Contracts;

namespace Gossip.AspNetCore.Api;

/// <summary>Runs the classes of <c>gossip kv</c> in a topic from the first request on.</summary>
internal sealed class BuiltInEntities(GossipNode node)
{
    /// <summary>Longest wait before new holds are noticed; events settle for days.</summary>
    private static readonly TimeSpan ResumeInterval = TimeSpan.FromMinutes(10);

    private readonly ConcurrentDictionary<(TopicName, Type), Lazy<Task>> _started = new();

    /// <summary>The last position of each topic up to which it is known to have no events.
    /// </summary>
    private readonly ConcurrentDictionary<TopicId, long> _searched = new();

    /// <summary>
    /// Whether a caller that may only view must get an empty answer. A class that starts leaves an
    /// index and holds behind, after which the topic can be neither purged nor used otherwise.
    /// </summary>
    public async Task<bool> IsUnusedForAsync(HttpContext context, TopicName topic)
    {
        if (context.Request.Method != HttpMethods.Get
            || ApiCaller.ScopesOf(context).HasFlag(Scope.Read)
            || node.Actors().Any(actor => actor.Topic == topic && IsBuiltIn(actor.Name)))
        {
            return false;
        }

        var (id, stop) = (node.GetTopic(topic).Id, context.RequestAborted);
        await node.WaitUntilAnswersAsync(topic, stop);
        var last = node.NewestOf(topic);
        var hasEvents = await EntityClasses.AreAfterAsync(
            node.ReaderOf(topic), _searched.GetValueOrDefault(id), last, IsBuiltIn, stop);
        if (!hasEvents)
        {
            _searched[id] = last;
        }

        return !hasEvents;
    }

    /// <summary>
    /// Starts a class; in a topic with an owner all of them, since each needs checkpoints from
    /// before the first trim.
    /// </summary>
    public async Task<IReplicatedEntities<T>> GetAsync<T>(TopicName topic, CancellationToken stop)
        where T : ReplicatedEntity, new()
    {
        await TopicRoutes.TopicAsync(node, topic, stop);
        if (!topic.IsPublic)
        {
            await Task.WhenAll(
                AttachAsync<KeyValue>(topic, stop), AttachAsync<KeyCounter>(topic, stop),
                AttachAsync<KeySet>(topic, stop));
        }

        return await AttachAsync<T>(topic, stop);
    }

    /// <summary>Starts the class of this name, if it is a built-in one.</summary>
    public Task StartAsync(TopicName topic, string type, CancellationToken stop) => type switch
    {
        KeyValue.Name => GetAsync<KeyValue>(topic, stop),
        KeyCounter.Name => GetAsync<KeyCounter>(topic, stop),
        KeySet.Name => GetAsync<KeySet>(topic, stop),
        _ => Task.CompletedTask,
    };

    /// <summary>
    /// Starts the classes that hold entries back from retention: only while they run do they write
    /// checkpoints and let entries go. After a failure the first request tries again, and says why.
    /// </summary>
    public async Task ResumeAsync(CancellationToken stop)
    {
        foreach (var topic in (await node.TopicsAsync(stop)).Where(t => !t.Name.IsPublic))
        {
            foreach (var hold in await node.StoredSubscriptionsAsync(topic.Name, stop))
            {
                if (hold.Name.Split('/') is ["entities", var type])
                {
                    await StartAsync(topic.Name, type, stop)
                        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }
            }
        }
    }

    /// <summary>Repeats <see cref="ResumeAsync"/>, since events from peers create holds too.
    /// </summary>
    public async Task KeepResumingAsync(
        GossipOptions options, TimeSpan firstAfter, TimeProvider time, CancellationToken stop)
    {
        await Task.Delay(firstAfter, time, stop);
        var settle = options.Retention.EntitySettle;
        while (true)
        {
            await ResumeAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.Delay(settle < ResumeInterval ? settle : ResumeInterval, time, stop);
        }
    }

    private static bool IsBuiltIn(string type) =>
        type is KeyValue.Name or KeyCounter.Name or KeySet.Name;

    /// <summary>
    /// Starts a class once, and again after a failure. One that the application runs is used as is.
    /// </summary>
    private async Task<IReplicatedEntities<T>> AttachAsync<T>(
        TopicName topic, CancellationToken stop)
        where T : ReplicatedEntity, new()
    {
        if (AttachedEntities.In(node.System).Find<T>(topic) is { } running)
        {
            return running;
        }

        var started = _started.GetOrAdd((topic, typeof(T)), _ => new(() => RunAsync<T>(topic)));
        try
        {
            return await ((Task<IReplicatedEntities<T>>)started.Value).WaitAsync(stop);
        }
        catch (Exception) when (started.Value.IsFaulted)
        {
            _started.TryRemove(new((topic, typeof(T)), started));
            throw;
        }
    }

    /// <summary>Runs a class until the node leaves the topic.</summary>
    private async Task<IReplicatedEntities<T>> RunAsync<T>(TopicName topic)
        where T : ReplicatedEntity, new()
    {
        var entity = new T();
        var entities = await node.AttachEntitiesAsync(topic, entity, CancellationToken.None);
        node.NoteOnDemand(topic, entity.TypeName, () =>
        {
            AttachedEntities.In(node.System).Remove<T>(topic, entity.TypeName);
            _started.TryRemove((topic, typeof(T)), out _);
        });
        return entities;
    }
}
