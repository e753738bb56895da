using Akka.Actor;
using Akka.TestKit.TestActors;
using Gossip.Actors;
using Gossip.Actors.Node.Topics;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Tests.Runtime;

[Row("G9")]
public sealed class TopicReplicaActorTests : ActorTestKit
{
    private static readonly MachineId Id = new MachineId.Topic(News.Id);

    [Fact]
    public async Task It_announces_its_topic_as_unreadable_before_it_names_the_readers()
    {
        var session = ProbeAs(new MachineId.Session(SomeLink));

        await StartAsync();

        Assert.False(session.ExpectMsg<Signal.TopicCarried>().Readers.Allow(Peer));
        Assert.True(Next<Signal.TopicCarried>(session).Readers.Allow(Peer));
    }

    [Fact]
    public async Task A_publish_is_answered_and_readable_only_after_the_store_has_committed_it()
    {
        await StartAsync();
        var clocks = ProbeAs(new MachineId.VersionVectors());
        var disk = new TaskCompletionSource();
        OnNextCall(nameof(IEntryStore.CommitAsync), commit =>
        {
            TestActor.Tell("committing");
            return Task.WhenAll((Task)commit()!, disk.Task);
        });

        var published = PublishAsync();
        ExpectMsg("committing");
        Assert.Equal((false, 0L), (published.IsCompleted, Outputs.Watermarks.Of(News.Id)));
        disk.SetResult();

        Assert.Equal((await published).Dot.Log, Next<Signal.Advanced>(clocks).Digest.Log);
        Assert.Equal(1, Outputs.Watermarks.Of(News.Id));
    }

    [Fact]
    public async Task It_serves_a_request_for_entries_from_the_store()
    {
        await StartAsync();
        var receipt = await PublishAsync();
        var link = Connect(ActorRefs.Nobody).Link;
        var session = ProbeAs(new MachineId.Session(link.Id));
        var wanted = WantedEntries.EntriesOf(receipt.Dot.Log, IntervalSet.UpTo(1));

        Router.Tell(new Signal.Subscribed(link.Id, link.Peer, News.Id, true));
        Router.Tell(new Signal.Received(
            link.Id, link.Peer, new GossipMessage.PullRequest(News.Id, 1, [wanted]), Bytes: 100));

        var sent = Next<Signal.Send>(session, send => send.Message is GossipMessage.PullResponse);
        Assert.Equal(
            receipt.Entry, Assert.Single(((GossipMessage.PullResponse)sent.Message).Entries).Id);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task After_a_failed_commit_it_begins_a_new_log_only_if_the_outcome_is_unknown(
        bool isUnknown)
    {
        await StartAsync();
        var before = await PublishAsync();
        OnNextCall(nameof(IEntryStore.CommitAsync), _ =>
            Task.FromException(new StoreException(StoreFault.Full, "It is full.", isUnknown)));

        // The first attempt to restart fails too, with an error whose outcome is known.
        OnNextCall(nameof(IEntryStore.LoadAsync), _ =>
            throw new StoreException(StoreFault.Full, "It is still full."));

        Task failed = Task.CompletedTask;
        await ExpectRestartAsync(() => failed = PublishAsync());

        Assert.Equal("store-full", (await Assert.ThrowsAsync<GossipException>(() => failed)).Code);
        Assert.Equal(isUnknown, (await PublishAsync()).Dot.Log != before.Dot.Log);
    }

    [Fact]
    public async Task An_attached_actor_is_its_child_and_outlives_its_restart()
    {
        await StartAsync();
        Router.ActorOf(Id).Tell(
            new TopicReplicaActor.Attachment(SimpleEchoActor.Props(), "echo"), TestActor);
        var child = ExpectMsg<IActorRef>();

        await RestartAsync(Id);

        child.Tell("hello", TestActor);
        ExpectMsg("hello");
        Assert.Equal("/user/gossip/topics/news/echo", child.Path.ToStringWithoutAddress());
    }

    private async Task StartAsync()
    {
        await JoinAsync();
        await StartAsync(Id);
    }

    private Task<Receipt> PublishAsync() =>
        Publisher.TryPublishAsync(News.Id, new Payload(new byte[] { 1 }))!.WaitAsync(Patience);
}
