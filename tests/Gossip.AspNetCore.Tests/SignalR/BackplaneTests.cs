using System.Net.WebSockets;
using Gossip.Actors;
using Gossip.Tests;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;

namespace Gossip.AspNetCore.Tests.SignalR;

/// <summary>The operations of a hub, on instances that can reach each other.</summary>
[Row("G40")]
[Slow]
public sealed class BackplaneTests
{
    [Fact]
    [Quick]
    public async Task Each_message_reaches_exactly_its_audience_in_both_protocols()
    {
        await using var rig = new BackplaneRig();
        var a = await rig.StartAsync("a");
        var b = await rig.StartAsync("b");
        var other = await rig.StartAsync("c", application: "blog");
        var local = await a.ConnectAsync("chat?user=ann");
        var json = await b.ConnectAsync("chat?user=ann");
        var packed =
            await b.ConnectAsync("chat?user=bob", usesMessagePack: true, isStateful: true);
        var ofOtherHub = await b.ConnectAsync("news?user=ann");
        var ofOtherApplication = await other.ConnectAsync("chat?user=ann");
        var (clients, groups) = (a.Chat.Clients, a.Chat.Groups);

        await groups.AddToGroupAsync(local.Id, "red");
        await groups.AddToGroupAsync(json.Id, "red");
        await groups.AddToGroupAsync(packed.Id, "blue");
        await b.Chat.Clients.Group("blue").SayAsync("joined");
        await clients.All.SayAsync("all");
        await clients.AllExcept(local.Id, json.Id).SayAsync("except");
        await clients.Group("red").SayAsync("red");
        await clients.GroupExcept("red", json.Id).SayAsync("red-except");
        await clients.Groups("red", "blue").SayAsync("groups");
        await clients.User("ann").SayAsync("ann");
        await clients.Users("bob", "bob", "nobody").SayAsync("users");
        await clients.Client(json.Id).SayAsync("one");
        await clients.Clients(local.Id, packed.Id).SayAsync("two");
        await groups.RemoveFromGroupAsync(json.Id, "red");
        await b.Chat.Clients.GroupExcept("red", local.Id).SayAsync("removed");
        await clients.All.SayAsync("end");
        await a.News.Clients.All.SayAsync("news");
        await other.Chat.Clients.All.SayAsync("blog");

        await local.ExpectAsync("all", "red", "red-except", "groups", "ann", "two", "end");
        await json.ExpectAsync("all", "red", "groups", "ann", "one", "end");
        await packed.ExpectAsync("joined", "all", "except", "groups", "users", "two", "end");
        await ofOtherHub.ExpectAsync("news");
        await ofOtherApplication.ExpectAsync("blog");

        await json.DisposeAsync();
        await packed.DisposeAsync();
        var hub = b.Backplane.Hubs.Find(typeof(WebInstance.ChatHub).ToString())!;
        await BackplaneRig.UntilAsync(() => hub.IsEmpty, "no connection, group or user is left");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_client_on_another_instance_returns_results_and_errors(bool usesMessagePack)
    {
        await using var rig = new BackplaneRig();
        var a = await rig.StartAsync("a");
        var b = await rig.StartAsync("b");
        var client = await b.ConnectAsync(usesMessagePack: usesMessagePack);
        client.Connection.On("Repeat", (int count) => new string('x', count));
        client.LeaveUnanswered();
        using var cancel = new CancellationTokenSource();

        Assert.Equal("xxx", await AskAsync<string>(a, "Repeat", 3));
        Assert.Equal("xx", await AskAsync<string>(b, "Repeat", 2));
        await FailsAsync("non-negative", AskAsync<string>(a, "Repeat", -1));
        await FailsAsync("deserialize result to Int32", AskAsync<int>(a, "Repeat", 1));
        Assert.Equal(1_000_000, (await AskAsync<string>(a, "Repeat", 1_000_000)).Length);

        var canceled = AskAsync<int>(a, "Wait");
        await client.ExpectAsync("Wait");
        await cancel.CancelAsync();
        await FailsAsync("canceled", canceled);
        await BackplaneRig.UntilAsync(() => b.Backplane.Results.IsEmpty, "the call is forgotten");

        var abandoned = a.Chat.Clients.Client(client.Id).InvokeAsync<int>("Wait", default);
        await client.ExpectAsync("Wait");
        await client.DisposeAsync();
        await FailsAsync("disconnected", abandoned.WaitAsync(HubClient.Deadline));

        Task<T> AskAsync<T>(WebInstance caller, string method, params object[] args) =>
            caller.Chat.Clients.Client(client.Id).InvokeCoreAsync<T>(method, args, cancel.Token)
                .WaitAsync(HubClient.Deadline);

        static async Task FailsAsync(string text, Task call) => Assert.Contains(
            text,
            (await Assert.ThrowsAsync<HubException>(() => call)).Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_result_that_is_too_large_fails_its_call()
    {
        await using var rig = new BackplaneRig();
        var a = await rig.StartAsync("a");
        var client = await (await rig.StartAsync("b")).ConnectAsync();
        client.Connection.On("Dump", () => new string('x', 9_000_000));

        var error = await Assert.ThrowsAsync<HubException>(() => a.Chat.Clients.Client(client.Id)
            .InvokeAsync<string>("Dump", default).WaitAsync(HubClient.Deadline));

        Assert.Contains("bytes-max", error.Message, StringComparison.Ordinal);
        await a.Chat.Clients.All.SayAsync("next");
        await client.ExpectAsync("next");
    }

    [Fact]
    public async Task Bad_input_is_refused_and_disturbs_no_client()
    {
        await using var rig = new BackplaneRig();
        var a = await rig.StartAsync("a");
        var b = await rig.StartAsync("b");
        HubClient[] clients = [await a.ConnectAsync(), await b.ConnectAsync()];

        var tooLarge = await Assert.ThrowsAsync<GossipException>(
            () => a.Chat.Clients.All.SayAsync(new('x', 5_000_000)));
        var unknown = await Assert.ThrowsAsync<IOException>(
            () => a.Chat.Groups.AddToGroupAsync("gone", "red").WaitAsync(HubClient.Deadline));
        await a.Chat.Groups.RemoveFromGroupAsync("gone", "red").WaitAsync(HubClient.Deadline);
        await a.Node.PublishAsync(BackplaneRig.Topic, "not a message of the backplane");
        await a.Chat.Clients.All.SayAsync("next");

        Assert.Equal(GossipErrorCodes.PayloadTooLarge, tooLarge.Code);
        Assert.Equal("Connection 'gone' does not exist.", unknown.Message);
        await Task.WhenAll(clients.Select(client => client.ExpectAsync("next")));
        Assert.NotEmpty(rig.Log.With("something else than a message"));
    }

    [Fact]
    public async Task A_client_that_does_not_read_is_closed_and_holds_up_nobody()
    {
        await using var rig = new BackplaneRig
        {
            TuneBackplane = options => options.ClientBufferBytes = 1 << 20,
        };
        var a = await rig.StartAsync("a");
        var reading = await a.ConnectAsync();
        using var stalled = new ClientWebSocket();
        var address = new UriBuilder($"{a.Address}/chat") { Scheme = "ws" }.Uri;
        byte[] handshake = [.. """{"protocol":"json","version":1}"""u8, 0x1E];
        await stalled.ConnectAsync(address, default);
        await stalled.SendAsync(handshake, WebSocketMessageType.Text, true, default);
        var hub = a.Backplane.Hubs.Find(typeof(WebInstance.ChatHub).ToString())!;
        await BackplaneRig.UntilAsync(() => hub.Clients.Count() == 2, "both are connected");
        var slow = hub.Clients.Single(client => client.Id != reading.Id);

        // The kernel's buffers take some megabytes first.
        for (var i = 0; rig.Log.With("ClientBufferBytes") is []; i++)
        {
            Assert.InRange(i, 0, 2000);
            var text = $"{i}".PadRight(100_000);
            await a.Chat.Clients.All.SayAsync(text);
            await reading.ExpectAsync(text);
        }

        await BackplaneRig.UntilAsync(() => slow.Aborted.IsCancellationRequested, "it is closed");
        stalled.Abort();
        await a.Chat.Clients.All.SayAsync("end");
        await reading.ExpectAsync("end");
    }

    [Fact]
    public async Task A_burst_that_waits_for_a_client_keeps_its_order()
    {
        await using var rig = new BackplaneRig();
        var a = await rig.StartAsync("a");
        var client = await a.ConnectAsync();
        string[] texts = [.. Enumerable.Range(0, 1000).Select(i => $"{i}".PadRight(8000))];

        await Task.WhenAll([.. texts.Select(a.Chat.Clients.Client(client.Id).SayAsync)]);

        await client.ExpectAsync(texts);
    }
}
