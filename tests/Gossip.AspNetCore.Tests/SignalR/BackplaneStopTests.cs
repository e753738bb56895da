using Gossip.Tests;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.AspNetCore.Tests.SignalR;

/// <summary>What the clients of a stopping instance still receive.</summary>
[Row("G44")]
[Slow]
public sealed class BackplaneStopTests
{
    /// <summary>A test fails before a stop has waited for its share of this time.</summary>
    private static readonly TimeSpan Patient = 10 * HubClient.Deadline;

    [Theory]
    [InlineData(0)]
    [InlineData(300)]
    public async Task Clients_get_completed_sends_and_a_goodbye_that_is_not_awaited(int rows)
    {
        await using var host = await StartAsync(Patient);
        var clients = await Task.WhenAll(
            Enumerable.Repeat(host.Url, 20).Select(SocketClient.ConnectAsync));
        await Task.WhenAll(Enumerable.Repeat(new string('x', 20_000), rows)
            .Select(row => host.Chat.Clients.All.SendAsync("Row", row)));

        var stopping = Task.Run(host.StopAsync);
        var counts = await Task.WhenAll(clients.Select(async client =>
        {
            using (client)
            {
                return await client.CountRowsAsync(int.MaxValue);
            }
        }));

        await stopping.WaitAsync(HubClient.Deadline);
        Assert.All(counts, count => Assert.Equal(rows + 1, count));
    }

    [Theory]
    [InlineData(HttpTransportType.WebSockets, false)]
    [InlineData(HttpTransportType.WebSockets, true)]
    [InlineData(HttpTransportType.ServerSentEvents, false)]
    [InlineData(HttpTransportType.LongPolling, false)]
    public async Task A_client_reconnects_after_the_goodbye(
        HttpTransportType transport, bool isStateful)
    {
        await using var host = await StartAsync(Patient);
        await using var client = new HubConnectionBuilder()
            .WithUrl(host.Url, transport, http => http.UseStatefulReconnect = isStateful)
            .WithAutomaticReconnect([Patient]).WithServerTimeout(Patient).Build();
        var goodbye = new TaskCompletionSource<string>();
        client.On<string>("Row", goodbye.SetResult);
        client.HandshakeTimeout = Patient;
        await client.StartAsync();
        await client.InvokeAsync<string>("GetId");

        await Task.Run(host.StopAsync).WaitAsync(HubClient.Deadline);

        await BackplaneRig.UntilAsync(
            () => client.State != HubConnectionState.Connected, "The connection ends.");
        Assert.Equal(HubConnectionState.Reconnecting, client.State);
        Assert.Equal("bye", await goodbye.Task.WaitAsync(HubClient.Deadline));
    }

    /// <summary>A roomy connection takes all messages, and so hangs only in its close.</summary>
    [Theory]
    [InlineData("")]
    [InlineData("-roomy")]
    public async Task A_client_that_does_not_read_does_not_hold_up_the_stop(string suffix)
    {
        await using var host = await StartAsync(TimeSpan.FromSeconds(5));
        using var silent = await SocketClient.ConnectAsync(host.Url + suffix);
        await Task.WhenAll(Enumerable.Repeat(new string('x', 100_000), suffix == "" ? 80 : 200)
            .Select(row => host.Chat.Clients.All.SendAsync("Row", row)));

        await Task.Run(host.StopAsync).WaitAsync(HubClient.Deadline / 2);
    }

    /// <summary>As in an application, the goodbye is registered between MapHub and the start.
    /// </summary>
    private static async Task<ShopHost> StartAsync(TimeSpan stopTimeout)
    {
        var node = ShopHost.NodeBeside();
        node = node with { Times = node.Times with { StopTimeout = stopTimeout } };
        var host = new ShopHost(signalR => ShopHost.AddGossip(signalR, node));
        host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping
            .Register(() => _ = host.Chat.Clients.All.SendAsync("Row", "bye"));
        await host.StartAsync();
        return host;
    }
}
