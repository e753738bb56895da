using System.Threading.Channels;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.AspNetCore.Tests.SignalR;

/// <summary>A real SignalR client that reconnects, and collects what it hears.</summary>
internal sealed class HubClient(HubConnection connection) : IAsyncDisposable
{
    /// <summary>The client hears this when it has a new connection.</summary>
    public const string Reconnected = "(reconnected)";

    public static readonly TimeSpan Deadline = TimeSpan.FromMinutes(2);

    private readonly Channel<string> _heard = Channel.CreateUnbounded<string>();

    public HubConnection Connection => connection;

    public string Id { get; private set; } = "";

    /// <summary>
    /// With stateful reconnects, SignalR ends a connection that does not acknowledge 100 kB within
    /// five seconds. Tests with large messages therefore leave them off.
    /// </summary>
    public static async Task<HubClient> ConnectAsync(
        string url, bool usesMessagePack, bool isStateful = false)
    {
        var builder = new HubConnectionBuilder().WithUrl(url).WithAutomaticReconnect()
            .WithServerTimeout(Deadline);
        if (usesMessagePack)
        {
            builder.AddMessagePackProtocol();
        }

        if (isStateful)
        {
            builder.WithStatefulReconnect();
        }

        var client = new HubClient(builder.Build());
        await client.StartAsync();
        return client;
    }

    /// <summary>Waits for so many texts, and checks that they are the next ones.</summary>
    public async Task ExpectAsync(params string[] texts)
    {
        foreach (var text in texts)
        {
            Assert.Equal(text, await _heard.Reader.ReadAsync().AsTask().WaitAsync(Deadline));
        }
    }

    /// <summary>Makes the client hear the question "Wait", and never answer it.</summary>
    public void LeaveUnanswered() => connection.On("Wait", () =>
    {
        _heard.Writer.TryWrite("Wait");
        return new TaskCompletionSource<int>().Task;
    });

    public ValueTask DisposeAsync() => connection.DisposeAsync();

    private async Task StartAsync()
    {
        connection.HandshakeTimeout = Deadline;
        connection.On<string>("Hear", text => _heard.Writer.TryWrite(text));
        connection.Reconnected += async _ =>
        {
            Id = await connection.InvokeAsync<string>("GetId");
            _heard.Writer.TryWrite(Reconnected);
        };
        await connection.StartAsync();
        Id = await connection.InvokeAsync<string>("GetId");
    }
}

internal static class ClientProxyExtensions
{
    public static Task SayAsync(this IClientProxy clients, string text) =>
        clients.SendAsync("Hear", text).WaitAsync(HubClient.Deadline);
}
