using System.Net.ServerSentEvents;
using System.Text;
using System.Text.Json;
using System.Threading.Channels;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Api;

/// <summary>Runs the same cases through all kinds of readers.</summary>
[Row("G25")]
[Slow]
public sealed class AllReadersTests : IAsyncLifetime, IDisposable
{
    private const string Topic = "news";
    private const string Name = "billing";

    private static readonly Reader[] All = Enum.GetValues<Reader>();

    private static readonly Reader[] InProcess =
        [Reader.Subscriber, Reader.Durable, Reader.Group, Reader.Actor];

    private static readonly Reader[] WithoutCopies =
        [Reader.Subscriber, Reader.Durable, Reader.Group, Reader.CursorStream, Reader.Actor];

    private readonly CancellationTokenSource _stop = new(GossipProcess.Deadline);
    private readonly Channel<Message<string>> _got = Channel.CreateUnbounded<Message<string>>();
    private readonly TaskCompletionSource _released = new();
    private ApiRig _rig = null!;

    public enum Reader
    {
        Subscriber,
        Durable,
        Group,
        Actor,
        CursorStream,
        PositionStream,
        NamedStream,
        Page,
        CursorPage,
    }

    public static TheoryData<Reader> Readers => [.. All];

    public static TheoryData<Reader> Handlers => [.. InProcess];

    /// <summary>A topic actor has neither a filter nor a start.</summary>
    public static TheoryData<Reader> Selective => [.. All.Except([Reader.Actor])];

    private GossipNode Node => _rig.Node;

    public async Task InitializeAsync() => _rig = await ApiRig.StartAsync(new());

    public async Task DisposeAsync()
    {
        _released.TrySetResult();
        await _stop.CancelAsync();
        await _rig.DisposeAsync();
    }

    public void Dispose() => _stop.Dispose();

    [Theory]
    [MemberData(nameof(Readers))]
    public async Task Only_readers_of_entries_get_a_second_copy(Reader reader)
    {
        var paid = Text("paid", Payload.MessageIdHeader, "order-1");
        await PublishAsync(Text("first"), paid);
        await PublishAsync(paid, Text("end"));

        Start(reader);

        Assert.Equal(
            WithoutCopies.Contains(reader) ? "first paid" : "first paid paid",
            await ReadToEndAsync());
    }

    [Theory]
    [MemberData(nameof(Readers))]
    public async Task Only_topic_actors_and_pages_get_an_expired_message(Reader reader)
    {
        var expired = Text("old", MessageExpiry.Header, "1000");
        var future = MessageExpiry.Format(DateTimeOffset.MaxValue);
        await PublishAsync(expired);
        await PublishAsync(Text("a", MessageExpiry.Header, future), expired);
        await PublishAsync(Text("b", MessageExpiry.Header, "malformed"), Text("end"));

        Start(reader);

        var getsAll = reader is Reader.Actor or Reader.Page or Reader.CursorPage;
        Assert.Equal(getsAll ? "old a old b" : "a b", await ReadToEndAsync());
        Assert.Equal(getsAll ? 0 : 2, Node.Status().Counters["messages-expired"]);
    }

    [Theory]
    [MemberData(nameof(Selective))]
    public async Task A_filter_selects_single_messages_of_an_entry(Reader reader)
    {
        await PublishAsync(Text("a", "subject", "us"), Text("b", "subject", "eu"), Text("c"));
        await PublishAsync(Text("d"));
        await PublishAsync(Text("end", "subject", "eu"));

        Start(reader, subject: "eu");

        Assert.Equal("b", await ReadToEndAsync());
    }

    [Theory]
    [MemberData(nameof(Selective))]
    public async Task Only_a_page_repeats_the_entry_in_which_it_starts(Reader reader)
    {
        await PublishAsync(Text("a"));
        await PublishAsync(Text("b"), Text("c"), Text("end"));

        Start(reader, after: new(2, 0));

        Assert.Equal(
            reader is Reader.Page or Reader.CursorPage ? "b c" : "c", await ReadToEndAsync());
    }

    [Theory]
    [MemberData(nameof(Readers))]
    public async Task A_reader_gets_the_trace_context_of_the_publisher(Reader reader)
    {
        const string Parent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
        await PublishAsync(Text("a", Payload.TraceParent, Parent));

        Start(reader);

        var message = await _got.Reader.ReadAsync(_stop.Token);
        Assert.Equal(Parent, message.Headers[Payload.TraceParent]);
    }

    [Theory]
    [MemberData(nameof(Handlers))]
    public async Task A_message_that_no_version_can_read_stops_no_reader(Reader reader)
    {
        await PublishAsync(Text("a"), new(new byte[] { 0xff }), Text("b"), Text("end"));

        Start(reader);

        Assert.Equal("a b", await ReadToEndAsync());
        if (reader == Reader.Group)
        {
            Assert.Single(await Node.Groups.ReadDeadLettersAsync(Topic, Name).ToListAsync());
        }
    }

    [Theory]
    [MemberData(nameof(Handlers))]
    public async Task A_handler_that_hangs_shows_its_lag_and_degrades_the_node(Reader reader)
    {
        await PublishAsync(Text("hang"), Text("end"));

        Start(reader);

        await _got.Reader.ReadAsync(_stop.Token);
        await UntilAsync(async () => IsDegraded() && await LagsAsync() is [2]);
        _released.SetResult();
        await UntilAsync(async () => !IsDegraded() && await LagsAsync() is [0]);

        bool IsDegraded()
        {
            Node.ReaderWatch.Check();
            return Node.ConsumerFault() is not null;
        }
    }

    [Theory]
    [InlineData(Reader.CursorStream, 0)]
    [InlineData(Reader.PositionStream, 0)]
    [InlineData(Reader.NamedStream, 1)]
    public async Task A_stream_is_watched_until_its_client_leaves(Reader reader, long lag)
    {
        await PublishAsync(Text("end"));

        Start(reader);

        await ReadToEndAsync();
        Assert.Single(Node.ReaderWatch.All);
        await UntilAsync(async () => (await LagsAsync()).SequenceEqual([lag]));
        await _stop.CancelAsync();
        await UntilAsync(() => Task.FromResult(!Node.ReaderWatch.All.Any()));
    }

    [Theory]
    [InlineData(Reader.Group, "IOException: secret", "attempts", "1", "dead-letter-message-id")]
    [InlineData(Reader.Actor, "IOException", "actor", Name, "message-id")]
    public async Task Only_the_dead_letter_topic_of_a_group_gets_the_text_of_an_exception(
        Reader reader, string error, string ownHeader, string ownValue, string idHeader)
    {
        await PublishAsync(Text("fail", Payload.MessageIdHeader, "order-1"), Text("end"));

        Start(reader);

        await ReadToEndAsync();
        var failed = await Node.SubscribeAsync<string>(Topic).FirstAsync(_stop.Token);
        var letters = Node.Groups.Find(Topic, Name)?.DeadLetterTopic ?? "failed";
        var letter = await Node.SubscribeAsync<string>(letters).FirstAsync(_stop.Token);
        Assert.Equal("fail", letter.Value);
        Assert.Equal(
            new Dictionary<string, string>
            {
                [idHeader] = "order-1",
                ["dead-letter-topic"] = Topic,
                ["dead-letter-id"] = failed.Id,
                ["dead-letter-error"] = error,
                [$"dead-letter-{ownHeader}"] = ownValue,
            },
            letter.Headers.Where(header => header.Key != Payload.TraceParent).ToDictionary());
    }

    private static Payload Text(string text, string header = "tier", string value = "gold") =>
        new(Encoding.UTF8.GetBytes(text), [new(header, value)]);

    private Task UntilAsync(Func<Task<bool>> condition) =>
        Cluster.UntilAsync(condition, () => $"the fault is '{Node.ConsumerFault()}'");

    /// <summary>Writes one entry as it is, so that a message id can be stored twice.</summary>
    private async Task PublishAsync(params Payload[] payloads) =>
        await Node.PublishAsync(new TopicName(Topic), [.. payloads], new PublishOptions(), default);

    private async Task<long?[]> LagsAsync() =>
    [
        .. (await Node.BacklogsAsync(default)).Select(consumer => consumer.Backlog.Messages),
        .. (await Node.UnnamedReadersAsync(default)).Select(reader => reader.Backlog?.Messages),
    ];

    private async Task<string> ReadToEndAsync() => string.Join(' ', await _got.Reader
        .ReadAllAsync(_stop.Token).Select(message => message.Value)
        .TakeWhile(text => text != "end").ToListAsync());

    private void Start(Reader reader, string? subject = null, MessagePosition? after = null)
    {
        var running = InProcess.Contains(reader)
            ? RunInProcessAsync(reader, subject, after)
            : RunOverHttpAsync(reader, subject, after);
        _ = running.ContinueWith(
            failed => _got.Writer.TryComplete(failed.Exception), CancellationToken.None,
            TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
    }

    private async Task RunInProcessAsync(Reader reader, string? subject, MessagePosition? after)
    {
        var options = new SubscribeOptions
        {
            Name = reader == Reader.Durable ? Name : null,
            Filter = subject is null ? null : new() { Subject = subject },
            Start = after is { } position ? StartAt.After(position) : StartAt.Beginning,
            StuckAfter = TimeSpan.FromMilliseconds(1),
        };
        if (reader == Reader.Actor)
        {
            await Node.AttachAsync(Topic, Name, () => new Handler(HandleAsync), new()
            {
                OnFailure = FailurePolicy.DeadLetter("failed", TimeSpan.Zero),
                StuckAfter = options.StuckAfter,
            });
        }
        else if (reader == Reader.Group)
        {
            await Node.Groups.JoinAsync<string>(Topic, Name, (m, _) => HandleAsync(m), new()
            {
                Filter = options.Filter,
                Start = options.Start,
                StuckAfter = options.StuckAfter,
                RunOnOneNode = true,
                JoinTimeout = TimeSpan.Zero,
                MaxAttempts = 1,
            });
        }
        else
        {
            await foreach (var message in Node.SubscribeAsync<string>(Topic, options, _stop.Token))
            {
                await HandleAsync(message);
                await message.AcknowledgeAsync();
            }
        }
    }

    private async Task RunOverHttpAsync(Reader reader, string? subject, MessagePosition? after)
    {
        var isPage = reader is Reader.Page or Reader.CursorPage;
        var url = $"/topics/{Topic}/{(isPage ? "entries" : "stream")}"
            + (after is var (position, index) ? $"?after={position}.{index}" : "?after=0")
            + (subject is null ? "" : $"&subject={subject}")
            + (reader is Reader.CursorStream or Reader.CursorPage ? "&cursor=" : "")
            + (reader is Reader.NamedStream ? $"&name={Name}" : "");
        await using var body = await _rig.Client().GetStreamAsync(url, _stop.Token);
        var payloads = isPage
            ? (await JsonSerializer.DeserializeAsync<JsonElement>(body)).GetProperty("entries")
                .EnumerateArray().SelectMany(e => e.GetProperty("payloads").EnumerateArray())
                .ToAsyncEnumerable()
            : SseParser.Create(body).EnumerateAsync(_stop.Token)
                .Where(item => item.EventType == "payload").Select(i => JsonElement.Parse(i.Data));
        await foreach (var payload in payloads)
        {
            await HandleAsync(new(payload.GetProperty("data").GetString()!)
            {
                Headers = payload.GetProperty("headers").Deserialize<Dictionary<string, string>>()!,
            });
        }
    }

    private Task HandleAsync(Message<string> message)
    {
        _got.Writer.TryWrite(message);
        return message.Value switch
        {
            "hang" => _released.Task,
            "fail" => throw new IOException("secret"),
            _ => Task.CompletedTask,
        };
    }

    private sealed class Handler(Func<Message<string>, Task> handle) : TopicActor<string>
    {
        protected override Task OnMessageAsync(string message, CancellationToken stop) =>
            handle(CurrentMessage);
    }
}
