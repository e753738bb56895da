using Gossip.AspNetCore.SignalR.Messages;
using Gossip.Tests;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.Time.Testing;

namespace Gossip.AspNetCore.Tests.SignalR;

/// <summary>When a sender waits, and what may overtake its messages.</summary>
[Row("G44")]
[Slow]
public sealed class BackplaneFlowTests
{
    private static readonly string Row = new('x', 100_000);
    private static readonly string Hub = $"{typeof(WebInstance.ChatHub)}";

    [Theory]
    [InlineData(ExportEnding.Return, 100_000)]
    [InlineData(ExportEnding.Abort, 100_000)]
    [InlineData(ExportEnding.ReturnWithoutAwaiting, 16 << 20)]
    public async Task A_hub_method_ends_after_its_messages(ExportEnding ending, int bufferBytes)
    {
        await using var rig = new BackplaneRig
        {
            TuneBackplane = options => options.ClientBufferBytes = bufferBytes,
        };
        var a = await rig.StartAsync("a");
        using var client = await SocketClient.ConnectAsync($"{a.Address}/chat");

        Assert.Equal(700, await client.ExportAsync(700, 20_000, ending));
    }

    /// <summary>Large rows overfill each connection, and only the caller reads at first.</summary>
    [Theory]
    [InlineData(ExportEnding.Return, 1, 20)]
    [InlineData(ExportEnding.Abort, 1, 20)]
    [InlineData(ExportEnding.Return, 20_000, 20)]
    [InlineData(ExportEnding.ReturnWithoutAwaiting, 20_000, 20)]
    [InlineData(ExportEnding.Abort, 20_000, 20)]
    [InlineData(ExportEnding.Abort, 20_000, 2)]
    public async Task Broadcasts_arrive_before_a_result_or_an_abort(
        ExportEnding ending, int size, int recipients)
    {
        await using var rig = new BackplaneRig();
        var a = await rig.StartAsync("a");
        var clients = await Task.WhenAll(
            Enumerable.Repeat($"{a.Address}/chat", recipients).Select(SocketClient.ConnectAsync));
        try
        {
            Assert.Equal(300, await clients[0].BroadcastAsync(300, size, ending));

            var rows = await Task.WhenAll(clients[1..].Select(each => each.CountRowsAsync(300)));
            Assert.All(rows, count => Assert.Equal(300, count));
        }
        finally
        {
            Array.ForEach(clients, client => client.Dispose());
        }
    }

    [Fact]
    public async Task A_large_audience_gets_broadcasts_and_direct_messages_in_order()
    {
        await using var rig = new BackplaneRig();
        var a = await rig.StartAsync("a");
        var b = await rig.StartAsync("b");
        List<HubClient> clients = [];
        while (clients.Count < 20)
        {
            clients.Add(await b.ConnectAsync());
        }

        string[] texts = [.. Enumerable.Range(0, 100).Select(i => $"{i}".PadRight(i * 10))];
        await Task.WhenAll(texts.Select(a.Chat.Clients.All.SayAsync));
        await Task.WhenAll(clients.Select(each => a.Chat.Clients.Client(each.Id).SayAsync("own")));
        await Task.WhenAll(clients.Select(each => each.ExpectAsync([.. texts, "own"])));

        // No later message pushes this one out of its batch.
        await a.Chat.Clients.All.SayAsync("last");
        await Task.WhenAll(clients.Select(each => each.ExpectAsync("last")));
    }

    [Fact]
    public async Task Instances_that_send_each_other_more_than_the_quota_lose_nothing()
    {
        await using var rig = new BackplaneRig
        {
            TuneNode = options => options with
            {
                Times = ShopHost.WithPatientLinks(options.Times),
                Retention = new()
                {
                    Topics = [options.Retention.Topics[0] with { BytesMax = 1 << 20 }],
                },
            },
        };
        var a = await rig.StartAsync("a");
        var b = await rig.StartAsync("b");
        var (ofA, ofB) = (await a.ConnectAsync(), await b.ConnectAsync());
        string[] texts = [.. Enumerable.Range(0, 200).Select(i => $"{i}".PadRight(10_000))];

        await Task.WhenAll(
        [
            .. texts.Select(a.Chat.Clients.Client(ofB.Id).SayAsync),
            .. texts.Select(b.Chat.Clients.Client(ofA.Id).SayAsync),
        ]);

        await ofA.ExpectAsync(texts);
        await ofB.ExpectAsync(texts);
    }

    /// <summary>The clock stands still, so a pause lasts until the test ends it.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_client_that_falls_behind_slows_only_its_own_sender(bool isRemote)
    {
        await using var rig = new BackplaneRig();
        var clock = new FakeTimeProvider();
        var a = await rig.StartAsync("a", clock: clock);
        var b = isRemote ? await rig.StartAsync("b", clock: clock) : a;
        using var behind = await SocketClient.ConnectAsync($"{b.Address}/chat?user=ann");
        var other = await b.ConnectAsync();
        var rows = 0;

        for (; a.Backplane.Pauses.Find(Hub, Audience.Users(["ann"])) == TimeSpan.Zero; rows++)
        {
            Assert.InRange(rows, 0, 1000);
            _ = a.Chat.Clients.User("ann").SendAsync("Row", Row);
            await a.Chat.Clients.Client(other.Id).SayAsync("next");
            await other.ExpectAsync("next");
        }

        var paused = a.Chat.Clients.User("ann").SendAsync("Row", Row);
        await a.Chat.Clients.All.SayAsync(Row);
        await other.ExpectAsync(Row);
        Assert.Equal(TimeSpan.Zero, a.Backplane.Pauses.Find(Hub, Audience.Users(["ann", "bob"])));
        Assert.Equal(rows + 1, await behind.CountRowsAsync(rows + 1));
        Assert.False(paused.IsCompleted);
        await BackplaneRig.UntilAsync(
            () =>
            {
                clock.Advance(TimeSpan.FromMilliseconds(100));
                return paused.IsCompletedSuccessfully;
            },
            "the pause ends");
    }

    /// <summary>The clock stands still, so a call that paused would never end.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_slow_client_alone_on_its_instance_holds_up_no_broadcast(bool listsUsers)
    {
        await using var rig = new BackplaneRig
        {
            TuneNode = options => options with { Times = ShopHost.WithPatientLinks(options.Times) },
            TuneBackplane = options => options.ClientBufferBytes = 1 << 20,
        };
        var clock = new FakeTimeProvider();
        var a = await rig.StartAsync("a", clock: clock);
        var b = await rig.StartAsync("b", clock: clock);
        var reading = await a.ConnectAsync("chat?user=ann");
        using var slow = await SocketClient.ConnectAsync($"{b.Address}/chat?user=bob");
        string[] users = [.. Enumerable.Range(0, 100).Select(i => $"{i}"), "ann", "bob"];
        var audience = listsUsers ? a.Chat.Clients.Users(users) : a.Chat.Clients.All;

        for (var i = 0; rig.Log.With("ClientBufferBytes") is []; i++)
        {
            Assert.InRange(i, 0, 2000);
            await audience.SayAsync(Row);
            await reading.ExpectAsync(Row);
            await a.Backplane.Rounds.Begin().Ended.WaitAsync(HubClient.Deadline);
        }
    }

    [Fact]
    public async Task A_client_that_joins_a_group_gets_exactly_the_later_messages()
    {
        await using var rig = new BackplaneRig
        {
            TuneNode = options => options with { Times = ShopHost.WithPatientLinks(options.Times) },
        };
        WebInstance[] instances =
            [await rig.StartAsync("a"), await rig.StartAsync("b"), await rig.StartAsync("c")];
        var client = await instances[1].ConnectAsync();

        for (var i = 0; i < 30; i++)
        {
            var room = instances[0].Chat.Clients.Group($"room {i}");
            await room.SayAsync("earlier");
            await instances[i % 3].Chat.Groups.AddToGroupAsync(client.Id, $"room {i}");
            await room.SayAsync("later");

            await client.ExpectAsync("later");
        }
    }

    [Fact]
    public async Task Large_messages_long_lists_and_calls_with_a_canceled_token_arrive()
    {
        await using var rig = new BackplaneRig();
        var a = await rig.StartAsync("a");
        var client = await (await rig.StartAsync("b")).ConnectAsync("chat?user=ann");
        var large = string.Join(' ', Enumerable.Range(0, 300_000));
        var absent = Enumerable.Range(0, 10_000).Select(i => $"{i:d36}");

        await a.Chat.Clients.All.SendAsync("Hear", "canceled", new CancellationToken(true));
        await a.Chat.Clients.All.SayAsync(large);
        await a.Chat.Clients.Users([.. absent, "ann"]).SayAsync("many");

        await client.ExpectAsync("canceled", large, "many");
    }

    [Fact]
    public void Parts_of_different_messages_are_never_joined()
    {
        var (first, second) = (Split(count: 1), Split(count: 2));
        var parts = new MessageParts();

        var joined = first[..1].Concat(second[1..]).Concat(first).Select(
            each => parts.Add(each.Envelope, (Part)each.Message)).OfType<byte[]>();

        Assert.Equal(Enumerable.Repeat<byte>(1, 500), Assert.Single(joined));

        static (SenderEnvelope Envelope, BackplaneMessage Message)[] Split(byte count) =>
        [
            .. MessageParts.Split([.. Enumerable.Repeat(count, 500)], new() { Count = count }, 200)
                .Select(part => MessageFormat.TryDecode(part)!.Value),
        ];
    }
}
