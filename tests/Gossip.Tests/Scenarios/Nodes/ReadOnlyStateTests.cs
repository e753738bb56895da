using System.Text.Json;
using System.Text.Json.Serialization;
using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Entities;
using Gossip.Actors.Entities.Testing;
using Money = Gossip.Tests.Library.ReadOnlyMemberTests.Money;

namespace Gossip.Tests.Nodes;

/// <summary>Events and states keep their read-only members through a restart.</summary>
[Row("G1")]
[Slow]
public sealed class ReadOnlyStateTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(2);
    private static readonly Money Price = new(19.9m, "EUR");

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_topic_actor_has_the_same_total_after_a_restart(bool savesState)
    {
        using var log = new LoggedWarnings();
        await using var cluster = new Cluster { Logs = log };
        cluster.Messages.Add<Sold>("sold");
        var node = await cluster.StartAsync("a", null);
        var till = await node.AttachAsync("news", "till", () => new Till(savesState));
        Assert.Equal(Price, await till.Ask<Money>(new Sold(Price), Deadline));
        await cluster.StopAsync(node);

        node = await cluster.StartAsync("a", null);
        till = await node.AttachAsync("news", "till", () => new Till(savesState));

        Assert.Equal(new(39.8m, "EUR"), await till.Ask<Money>(new Sold(Price), Deadline));
        Assert.Empty(log.With("JSON"));
    }

    [Fact]
    public async Task An_entity_has_the_same_total_on_every_node()
    {
        using var log = new LoggedWarnings();
        await using var cluster = new Cluster { Logs = log };
        var a = await cluster.StartAsync("a", null);
        var first = await a.AttachEntitiesAsync(Cluster.Topic, new Account());
        await first.AskAsync<Balance>("1", Price, default);
        var b = await cluster.StartAsync("b", null, a);
        var second = await b.AttachEntitiesAsync(Cluster.Topic, new Account());

        using var deadline = new CancellationTokenSource(Deadline, TimeProvider.System);
        var balance = await second.WatchAsync<Balance>("1", deadline.Token)
            .FirstAsync(state => state.Count == 1, deadline.Token);

        Assert.Equal(Price, balance.Total);
        Assert.Empty(log.With("JSON"));
    }

    [Fact]
    [Row("G54")]
    public void An_entity_whose_event_cannot_be_read_back_is_refused_until_the_member_is_ignored()
    {
        var refusal = Assert.Throws<GossipException>(new Diary().Check);

        Assert.Equal("entity-class", refusal.Code);
        Assert.Contains("Noted is read back without Note", refusal.Message);
        Assert.Contains("[JsonIgnore]", refusal.Message);
        new Account().Check();
    }

    [Fact]
    public void An_entity_keeps_its_state_in_snapshots_and_checkpoints() =>
        EntityLaws.Check(_ => new Account(), Money (random) => new(random.Next(1, 9), "EUR"));

    [Fact]
    public async Task An_entity_warns_if_a_member_of_an_older_state_does_not_fit()
    {
        using var log = new LoggedWarnings();
        await using var cluster = new Cluster { Logs = log };
        var account = new Account();
        var node = await cluster.StartAsync("a", null);
        var accounts = await node.AttachEntitiesAsync(Cluster.Topic, account);
        await accounts.AskAsync<Balance>("1", Price, default);

        var state = account.Upgrade(
            0, JsonElement.Parse("""{"Total":{"Amount":19.9,"Currency":"EUR"},"Count":"one"}"""));

        Assert.Equal((Price, 0), (state.Total, state.Count));
        Assert.Contains("Balance", Assert.Single(log.With("$.Count")), StringComparison.Ordinal);
    }

    private sealed record Sold(Money Price);

    private sealed class Takings
    {
        public List<Money> Sales { get; } = [];

        public Money Total { get; private set; }

        public void Add(Money price)
        {
            Sales.Add(price);
            Total = new(Sales.Sum(sale => sale.Amount), price.Currency);
        }
    }

    private sealed class Till : TopicActor<string>
    {
        private Takings _takings = new();

        public Till(bool savesState)
        {
            if (savesState)
            {
                State(() => _takings, takings => _takings = takings);
            }

            ReceiveAsync<Sold>(async sold =>
            {
                await PersistAsync(sold);
                Sender.Tell(_takings.Total);
            });
        }

        protected override void OnEvent(object persisted) => _takings.Add(((Sold)persisted).Price);

        protected override Task OnMessageAsync(string message, CancellationToken stop) =>
            Task.CompletedTask;
    }

    private abstract record AccountEvent;

    [EventName("deposited")]
    private sealed record Deposited(Money Sum) : AccountEvent;

    [EventName("annotated")]
    private sealed record Annotated : AccountEvent
    {
        [JsonIgnore]
        public Note? Note { get; }
    }

    [EventName("noted")]
    private sealed record Noted
    {
        public Note? Note { get; }
    }

    private sealed class Diary : ReplicatedEntity<string, Noted, int>
    {
        protected internal override int Empty => 0;

        protected internal override Decision Decide(int state, string command) =>
            Store(new Noted());

        protected internal override int Apply(int state, Noted change, EventContext context) =>
            state + 1;
    }

    private sealed class Note(string text)
    {
        public int Length { get; } = text.Length;
    }

    private sealed record Balance(Money Total)
    {
        public int Count { get; private init; }

        public Balance Add(Money sum) =>
            new(new Money(Total.Amount + sum.Amount, "EUR")) { Count = Count + 1 };
    }

    private sealed class Account : ReplicatedEntity<Money, AccountEvent, Balance>
    {
        protected internal override Balance Empty { get; } = new(new Money(0, "EUR"));

        protected internal override Decision Decide(Balance state, Money command) =>
            Store(new Deposited(command));

        protected internal override Balance Apply(
            Balance state, AccountEvent change, EventContext context) =>
            state.Add(((Deposited)change).Sum);
    }
}
