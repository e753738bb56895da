using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.TestKit;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Tests.Kit;

[Row("G21")]
[Slow]
public sealed class TopicActorTesterTests
{
    private static readonly Recorder.Get Get = new();

    private readonly Outside _outside = new();

    [Fact]
    public async Task A_message_arrives_serialized_with_its_headers_topic_and_time()
    {
        var note = new Note("a");
        await using var tester =
            await StartAsync(new() { Topic = "notes", TimeProvider = new FixedTime() });

        await tester.DeliverAsync(note, new Dictionary<string, string> { ["tenant"] = "acme" });

        var (message, _) = Assert.Single(_outside.Calls);
        Assert.Equal(
            (note, "acme", "notes", FixedTime.Now),
            (message.Value, message.Headers["tenant"], message.Topic, message.Time));
        Assert.NotSame(note, message.Value);
    }

    [Fact]
    public async Task A_delivery_includes_what_the_actor_publishes_to_its_own_topic()
    {
        await using var tester = await StartAsync();

        await tester.DeliverAsync(new Note("test>test>out>a"));

        Assert.Equal(3, _outside.Calls.Count);
        Assert.Equal(
            [("test", "test>out>a"), ("test", "out>a"), ("out", "a")],
            tester.Published<Note>().Select(message => (message.Topic, message.Value.Text)));
        Assert.Equal(new Note("a"), Assert.Single(tester.Published<object>("out")).Value);
        Assert.Empty(tester.Published<Recorder.Get>());
    }

    [Fact]
    public async Task A_restart_restores_the_state_and_replays_nothing()
    {
        await using var tester = await StartAsync();
        await tester.DeliverAsync(new Note("a"));

        await tester.RestartAsync();
        await tester.DeliverAsync(new Note("b"));

        Assert.Equal("a b", await tester.AskAsync<string>(Get));
        Assert.Equal([("a", false), ("b", false)], _outside.Texts);
    }

    [Fact]
    public async Task A_crash_replays_messages_and_events_and_publishes_nothing_twice()
    {
        await using var tester = await StartAsync();
        await tester.DeliverAsync(new Note("out>a"));
        await tester.AskAsync<string>(new Note("event"));

        await tester.CrashAsync();

        Assert.Equal("out>a event", await tester.AskAsync<string>(Get));
        Assert.Equal([("out>a", false), ("out>a", true)], _outside.Texts);
        Assert.Single(tester.Published<Note>());
    }

    [Fact]
    public async Task A_version_that_cannot_use_the_state_fails_unless_a_replay_is_allowed()
    {
        await using var tester = await StartAsync();
        await tester.DeliverAsync(new Note("a"));

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(
            () => tester.RestartAsync(() => new Recorder(_outside, version: 2)));
        Assert.Matches("saved state.*version.*allowReplay", failure.Message);

        await tester.RestartAsync(() => new Recorder(_outside, version: 3), allowReplay: true);
        await tester.RestartAsync();
        Assert.Equal("a", await tester.AskAsync<string>(Get));
    }

    [Fact]
    public async Task A_state_that_cannot_be_saved_fails_the_restart()
    {
        await using var tester =
            await TopicActorTester.StartAsync(() => new Unsavable(), Recorder.Types);
        await tester.DeliverAsync(new Note("a"));

        var failure =
            await Assert.ThrowsAsync<InvalidOperationException>(() => tester.RestartAsync());

        Assert.Contains("cannot save a", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_new_version_handles_the_type_that_the_old_one_skipped()
    {
        await using var tester = await StartAsync();
        await tester.DeliverAsync(
            """{"Text":"new"}""",
            new Dictionary<string, string> { ["content-type"] = "application/json; type=urgent" });
        await tester.DeliverAsync(new Note("old"));
        Assert.Equal("old", await tester.AskAsync<string>(Get));

        await tester.RestartAsync(messages: Recorder.Types.Add<Urgent>("urgent"));

        Assert.Equal("new old", await tester.AskAsync<string>(Get));
    }

    [Fact]
    public async Task A_failing_handler_runs_once_and_its_exception_reaches_the_test()
    {
        var outage = new IOException("The database is down.");
        _outside.OnNote = _ => Task.FromException(outage);
        await using var tester = await StartAsync();

        Assert.Same(outage, await Record.ExceptionAsync(() => tester.DeliverAsync(new Note("a"))));
        Assert.Single(_outside.Calls);
        var parked = await Assert.ThrowsAsync<GossipException>(() => tester.AskAsync<string>(Get));
        Assert.Equal("actor-parked", parked.Code);

        _outside.OnNote = _ => Task.CompletedTask;
        await tester.ResumeAsync();
        Assert.Equal("a", await tester.AskAsync<string>(Get));
    }

    [Fact]
    public async Task A_failure_policy_moves_the_message_to_the_dead_letter_topic()
    {
        _outside.OnNote = _ => Task.FromException(new IOException());
        await using var tester = await StartAsync(
            new() { ActorOptions = new() { OnFailure = FailurePolicy.DeadLetter("dead") } });

        await tester.DeliverAsync(new Note("a"));

        Assert.Equal("a", Assert.Single(tester.Published<Note>("dead")).Value.Text);
    }

    [Fact]
    public async Task The_exceptions_of_a_request_and_of_the_constructor_reach_the_test()
    {
        var failure = new FormatException();
        await using var tester = await StartAsync();

        Assert.Same(failure, await Record.ExceptionAsync(() => tester.AskAsync<string>(failure)));
        Assert.Equal("", await tester.AskAsync<string>(Get));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(
            () => TopicActorTester.StartAsync(() => new Recorder(_outside, version: 0)));
    }

    [Fact]
    public async Task A_message_that_a_node_would_refuse_is_not_delivered()
    {
        await using var tester = await StartAsync();

        var unknown = await Assert.ThrowsAsync<GossipException>(() => tester.DeliverAsync(Get));
        var large = await Assert.ThrowsAsync<GossipException>(
            () => tester.DeliverAsync(new byte[2 << 20]));

        Assert.Equal(("message-type-unknown", "payload-too-large"), (unknown.Code, large.Code));
    }

    [Fact]
    public async Task An_actor_cannot_publish_to_a_topic_that_a_node_would_not_have_joined()
    {
        await using var unlisted =
            await TopicActorTester.StartAsync(() => new ByTopicName(), Recorder.Types);
        await using var listed = await TopicActorTester.StartAsync(
            () => new ByTopicName(), Recorder.Types, new() { Topics = ["out"] });

        var refusal =
            await Assert.ThrowsAsync<GossipException>(() => unlisted.DeliverAsync(new Note("a")));
        await listed.DeliverAsync(new Note("a"));

        Assert.Equal("topic-unknown", refusal.Code);
        Assert.Single(listed.Published<Note>("out"));
    }

    [Fact]
    public async Task A_wait_for_a_handler_that_hangs_can_be_cancelled()
    {
        using var cancel = new CancellationTokenSource();
        _outside.OnNote = async _ =>
        {
            await cancel.CancelAsync();
            await new TaskCompletionSource().Task;
        };
        await using var tester = await StartAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => tester.DeliverAsync(new Note("a"), null, cancel.Token));
    }

    [Fact]
    public async Task A_timeout_says_what_the_actor_has_not_done()
    {
        _outside.OnNote = _ => new TaskCompletionSource().Task;
        await using var tester = await StartAsync();
        tester.Timeout = TimeSpan.FromMilliseconds(50);

        var delivery = await Assert.ThrowsAsync<TimeoutException>(
            () => tester.DeliverAsync(new Note("a")));
        var ask = await Assert.ThrowsAsync<TimeoutException>(() => tester.AskAsync<int>(42));

        Assert.EndsWith("finished position 0 of 1.", delivery.Message, StringComparison.Ordinal);
        Assert.EndsWith("did not reply to Int32.", ask.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Two_testers_with_services_share_an_actor_system_but_no_state()
    {
        using var system = Akka.Actor.ActorSystem.Create("shared", "akka.loglevel = OFF");
        var services = new ServiceCollection().AddSingleton(_outside).BuildServiceProvider();
        var options = new TopicActorTesterOptions { System = system };
        await using var other = await StartAsync(options);
        await using (var one = await TopicActorTester.StartAsync(
            () => ActivatorUtilities.CreateInstance<Recorder>(services), Recorder.Types, options))
        {
            await one.DeliverAsync(new Note("a"));
            await one.RestartAsync();
        }

        await other.RestartAsync();

        Assert.Equal("", await other.AskAsync<string>(Get));
        Assert.Single(_outside.Calls);
    }

    private Task<TopicActorTester> StartAsync(TopicActorTesterOptions? options = null) =>
        TopicActorTester.StartAsync(() => new Recorder(_outside), Recorder.Types, options);

    private sealed class FixedTime : TimeProvider
    {
        public static readonly DateTimeOffset Now = new(2030, 1, 2, 3, 4, 5, TimeSpan.Zero);

        public override DateTimeOffset GetUtcNow() => Now;
    }

    private sealed class ByTopicName : TopicActor<Note>
    {
        protected override Task OnMessageAsync(Note message, CancellationToken stop)
        {
            PublishMessage(new TopicName("out"), message);
            return Task.CompletedTask;
        }
    }

    private sealed class Unsavable : TopicActor<Note>
    {
        private string _text = "";

        public Unsavable() => State(
            () => _text.Length == 0 ? _text : throw new IOException($"cannot save {_text}"),
            text => _text = text);

        protected override Task OnMessageAsync(Note message, CancellationToken stop)
        {
            _text = message.Text;
            return Task.CompletedTask;
        }
    }
}
