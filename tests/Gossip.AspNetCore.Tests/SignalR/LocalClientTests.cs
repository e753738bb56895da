using System.IO.Pipelines;
using System.Runtime.Versioning;
using System.Text;
using System.Text.Json;
using Gossip.AspNetCore.SignalR.Clients;
using Gossip.AspNetCore.SignalR.Messages;
using Gossip.Tests;
using Gossip.Tests.Nodes;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Abstractions;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Gossip.AspNetCore.Tests.SignalR;

/// <summary>How messages are passed to a connection whose writes hang or fail.</summary>
[Row("G44")]
public sealed class LocalClientTests
{
    private static readonly JsonHubProtocol Json = new();

    [Fact]
    public async Task A_broadcast_keeps_no_direct_message_from_the_connection()
    {
        await using var transport = new DefaultConnectionContext();
        var connection = new HangingConnection(transport);
        var client = new LocalClient(connection, default, 1 << 20, NullLogger.Instance);
        var messages = Enumerable.Range(0, 100).Select(CreateMessage).ToList();

        messages[..50].ForEach(message => _ = client.SendDirectAsync(message));
        client.Send(messages[50]);
        messages[51..].ForEach(message => _ = client.SendDirectAsync(message));

        Assert.Equal(messages.Select(message => message.Serialized), connection.Written);
    }

    [Theory]
    [InlineData(17, 1 << 20, true)]
    [InlineData(16, 1 << 20, false)]
    [InlineData(17, 50, false)]
    public void Only_a_large_broadcast_that_leaves_room_in_the_buffer_is_written_later(
        int recipients, int bufferBytes, bool isWrittenLater)
    {
        var hub = new LocalHub();
        var connections = Connect(hub, recipients, bufferBytes);

        hub.Send(Audience.All([]), CreateMessage(1), "other", sentBy: default);

        var sender = Environment.CurrentManagedThreadId;
        Assert.All(connections, each => Assert.Equal(isWrittenLater, each.WritingThread != sender));
    }

    /// <summary>No write ever ends, so a send that waited for a client would not either.</summary>
    [Fact]
    [Slow]
    public async Task Broadcasts_overlap_and_complete_only_when_their_connections_have_them()
    {
        await using var rig = new BackplaneRig();
        var a = await rig.StartAsync("a");
        var hub = a.Backplane.Hubs.Open($"{typeof(WebInstance.ChatHub)}");
        var (busy, others) = (Connect(hub, 20), Connect(hub, 20));
        var audience = a.Chat.Clients.Clients([.. others.Select(each => each.ConnectionId)]);
        using var mayGoOn = new ManualResetEventSlim();
        busy[0].OnWrite = () => mayGoOn.Wait(HubClient.Deadline);

        // The first broadcast keeps the writer busy.
        var first = a.Chat.Clients.Clients([.. busy.Select(c => c.ConnectionId)]).SayAsync("first");
        Task[] sends = [audience.SayAsync("1"), audience.SendAsync("Hear", "2", new(true))];
        var (completed, written) = (sends.Count(send => send.IsCompleted), others[0].Written.Count);
        mayGoOn.Set();
        await Task.WhenAll([first, .. sends]).WaitAsync(HubClient.Deadline);

        Assert.Equal((0, 0), (completed, written));
        Assert.All(others, each => Assert.Equal(["1 2"], each.Texts));
    }

    [Theory]
    [InlineData(31, 32)]
    [InlineData(32, 1)]
    public async Task Only_a_short_backlog_waits_in_a_full_connection(int backlog, int writes)
    {
        var connection = new HangingConnection(new DefaultConnectionContext());
        var client = new LocalClient(connection, default, 1 << 20, NullLogger.Instance);
        client.Send(CreateMessage(0));

        await SendBatchAsync(client, Enumerable.Range(1, backlog).Select(CreateMessage));

        Assert.Equal(writes, connection.Written.Count);
    }

    [Fact]
    public async Task A_batch_is_not_joined_if_the_connection_counts_its_messages()
    {
        var connection = new HangingConnection(new DefaultConnectionContext());
#pragma warning disable CA2252 // SignalR's stateful reconnects depend on this preview feature.
        connection.Features.Set<IStatefulReconnectFeature>(new StatefulReconnect());
#pragma warning restore CA2252
        var client = new LocalClient(connection, default, 1 << 20, NullLogger.Instance);

        await SendBatchAsync(client, [CreateMessage(1), CreateMessage(2)]);

        Assert.Equal(["1", "2"], connection.Texts);
    }

    [Fact]
    public async Task A_direct_message_follows_a_batch_in_a_write_of_its_own()
    {
        var connection = new HangingConnection(new DefaultConnectionContext());
        var client = new LocalClient(connection, default, 1 << 20, NullLogger.Instance);

        await SendBatchAsync(
            client,
            [CreateMessage(1), CreateMessage(2)],
            () => _ = client.SendDirectAsync(CreateMessage(3)));

        Assert.Equal(["1 2", "3"], connection.Texts);
    }

    [Fact]
    public async Task An_open_write_keeps_its_bytes_while_other_batches_are_written()
    {
        var connections = Enumerable.Range(0, 2)
            .Select(_ => new HangingConnection(new DefaultConnectionContext())).ToList();

        // This thread writes both batches, so the pool would give it the same buffer again.
        await Task.WhenAll(connections.Select((connection, number) =>
        {
            var client = new LocalClient(connection, default, 1 << 20, NullLogger.Instance);
            var message = CreateMessage(number);
            return SendBatchAsync(client, [message], () => client.Send(message));
        }));

        Assert.Equal(["0 0", "1 1"], connections.SelectMany(each => each.Texts));
    }

    [Fact]
    public async Task A_caller_that_does_not_read_is_waited_for_only_once()
    {
        var (clock, limit) = (new FakeTimeProvider(), TimeSpan.FromSeconds(1));
        var connection = new HangingConnection(new DefaultConnectionContext());
        var client = new LocalClient(connection, default, 1 << 20, NullLogger.Instance);
        client.Send(CreateMessage(1));

        var first = client.CatchUpAsync(limit, clock);
        Assert.False(first.IsCompleted);
        clock.Advance(limit);
        await first.WaitAsync(HubClient.Deadline);
        client.Send(CreateMessage(2));

        Assert.True(client.CatchUpAsync(limit, clock).IsCompleted);
    }

    [Fact]
    public async Task A_write_that_throws_closes_the_connection_and_not_the_send()
    {
        using var log = new LoggedWarnings();
        await using var transport = new DefaultConnectionContext();
        var connection = new HangingConnection(transport) { Throws = true };
        var client = new LocalClient(connection, default, 1 << 20, log.CreateLogger("test"));

        var pace = client.Send(CreateMessage(1));

        Assert.Equal((ClientPace.Closed, true), (pace, connection.IsAborted));
        Assert.Single(log.With(client.Id));
    }

    private static HubPayload CreateMessage(int number) =>
        HubPayload.Serialize(new InvocationMessage("Row", [number]), [Json]);

    private static List<HangingConnection> Connect(
        LocalHub hub, int count, int bufferBytes = 1 << 20)
    {
        var connections = Enumerable.Range(0, count)
            .Select(_ => new HangingConnection(new DefaultConnectionContext())).ToList();
        connections.ForEach(each => hub.Add(new(each, default, bufferBytes, NullLogger.Instance)));
        return connections;
    }

    /// <summary>Keeps the writer busy, so that all messages are in one batch.</summary>
    private static async Task SendBatchAsync(
        LocalClient client, IEnumerable<HubPayload> messages, Action? beforeItsTurn = null)
    {
        var batches = new BatchWriter();
        using var mayGoOn = new ManualResetEventSlim();
        batches.Schedule(() => mayGoOn.Wait(HubClient.Deadline));
        messages.ToList().ForEach(message => client.Send(message, batches));
        beforeItsTurn?.Invoke();
        mayGoOn.Set();
        await batches.FlushAsync().WaitAsync(HubClient.Deadline);
    }

    [RequiresPreviewFeatures]
    private sealed class StatefulReconnect : IStatefulReconnectFeature
    {
        public void OnReconnected(Func<PipeWriter, Task> notifyOnReconnect)
        {
        }

        public void DisableReconnect()
        {
        }
    }

    private sealed class HangingConnection(ConnectionContext transport)
        : HubConnectionContext(transport, new(), NullLoggerFactory.Instance)
    {
        public override IHubProtocol Protocol { get; set; } = Json;

        public bool Throws { get; init; }

        public Action? OnWrite { get; set; }

        public bool IsAborted { get; private set; }

        public int? WritingThread { get; private set; }

        public List<SerializedHubMessage> Written { get; } = [];

        /// <summary>For each write, the arguments of its messages.</summary>
        public IEnumerable<string> Texts => Written.Select(write => string.Join(
            ' ',
            Encoding.UTF8.GetString(write.GetSerializedMessage(Json).Span).Split('\x1E')[..^1]
                .Select(message => JsonElement.Parse(message).GetProperty("arguments")[0])));

        public override void Abort() => IsAborted = true;

        public override ValueTask WriteAsync(
            SerializedHubMessage message, CancellationToken cancellationToken = default)
        {
            OnWrite?.Invoke();
            WritingThread = Environment.CurrentManagedThreadId;
            Written.Add(message);
            return Throws ? throw new IOException("broken") : new(new TaskCompletionSource().Task);
        }
    }
}
