using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Features.Entities.Running;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Entities;

/// <summary>An entity does not decide on a state from which an event is missing.</summary>
[Row("G54")]
public sealed class UnreadableEventTests : IAsyncLifetime
{
    private readonly Cluster _cluster = new();
    private GossipNode? _node;

    public interface IFirst;

    public interface IWithEvent;

    public interface IWithField;

    public interface IWithDefault;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task During_a_deployment_only_entities_with_a_new_event_need_an_upgraded_node()
    {
        var upgraded = await _cluster.StartAsync("upgraded", null);
        var onUpgraded =
            await upgraded.AttachEntitiesAsync(Cluster.Topic, new Account<IWithEvent>());
        await onUpgraded.AskAsync<int>("ann", new Frozen());
        await onUpgraded.AskAsync<int>("ben", new Paid(5));

        var accounts = await DeployAsync<IFirst>(upgraded);
        var error = await RefuseAsync(accounts, "ann", new Paid(1), GossipErrorCodes.EntityNewer);
        Assert.Contains("\"frozen\". Upgrade this node", error);
        Assert.Equal(6, await accounts.AskAsync<int>("ben", new Paid(1)));

        var deployed = await DeployAsync<IWithEvent>();
        Assert.Equal(101, await deployed.AskAsync<int>("ann", new Paid(1)));
    }

    [Fact]
    public async Task A_new_field_needs_a_default_value_and_does_not_prevent_a_rollback()
    {
        await (await DeployAsync<IFirst>()).AskAsync<int>("ann", new Paid(5));

        var error = await RefuseAsync(
            await DeployAsync<IWithField>(), "ann", new PaidIn(1, "EUR"), "entity-unreadable");
        Assert.Contains("default value", error);

        var repaired = await DeployAsync<IWithDefault>();
        Assert.Equal(6, await repaired.AskAsync<int>("ann", new PaidByDefaultIn(1, "NOK")));
        Assert.Equal(7, await (await DeployAsync<IFirst>()).AskAsync<int>("ann", new Paid(1)));
    }

    [Fact]
    public async Task The_error_names_the_entry_whose_erasure_ends_it()
    {
        var accounts = await DeployAsync<IFirst>();
        await accounts.AskAsync<int>("ann", new Paid(5));
        var invalid = await _node!.PublishAsync(
            Cluster.Topic,
            [
                EntityPayload.Write(
                    "Account", "ann", null, [], """[["paid",{"amount":"x"}]]"""u8.ToArray(), false),
            ],
            CancellationToken.None);

        // The reply to a later command shows that the class has read the invalid event.
        await accounts.AskAsync<int>("ben", new Paid(1));
        var error = await RefuseAsync(accounts, "ann", new Paid(1), "entity-unreadable");
        Assert.EndsWith($"gossip erase {invalid[0].Entry}", error, StringComparison.Ordinal);

        await _node.EraseAsync(invalid[0].Entry);
        await accounts.AskAsync<int>("ben", new Paid(1));
        Assert.Equal(6, await accounts.AskAsync<int>("ann", new Paid(1)));
    }

    private static async Task<string> RefuseAsync<TEvent>(
        IReplicatedEntities<Account<TEvent>> accounts, string id, object command, string code)
        where TEvent : notnull
    {
        var error =
            await Assert.ThrowsAsync<GossipException>(() => accounts.AskAsync<int>(id, command));
        Assert.Equal(code, error.Code);
        return error.Message;
    }

    private async Task<IReplicatedEntities<Account<TEvent>>> DeployAsync<TEvent>(
        params GossipNode[] bootstrap)
        where TEvent : notnull
    {
        if (_node is not null)
        {
            await _cluster.StopAsync(_node);
        }

        _node = await _cluster.StartAsync("shop", null, bootstrap);
        return await _node.AttachEntitiesAsync(Cluster.Topic, new Account<TEvent>());
    }

    [EventName("paid")]
    public sealed record Paid(int Amount) : IFirst, IWithEvent;

    [EventName("frozen")]
    public sealed record Frozen : IWithEvent;

    [EventName("paid")]
    public sealed record PaidIn(int Amount, string Currency) : IWithField;

    [EventName("paid")]
    public sealed record PaidByDefaultIn(int Amount, string Currency = "EUR") : IWithDefault;

    /// <summary>Each type of events stands for one version of the application.</summary>
    public sealed class Account<TEvent> : ReplicatedEntity<TEvent, TEvent, int>
        where TEvent : notnull
    {
        protected internal override string TypeName => "Account";

        protected internal override int Empty => 0;

        protected internal override Decision Decide(int state, TEvent command) => Store(command);

        protected internal override int Apply(int state, TEvent change, EventContext context) =>
            state + change switch
            {
                Paid paid => paid.Amount,
                PaidIn paid => paid.Amount,
                PaidByDefaultIn paid => paid.Amount,
                _ => 100,
            };
    }
}
