using System.Threading.Channels;
using Gossip.Benchmarks.Cluster;
using Gossip.Benchmarks.Worker;
using Gossip.Tests;
using Microsoft.AspNetCore.SignalR.Client;

namespace Gossip.Benchmarks.Tests;

/// <summary>Runs the benchmark's application in three processes, with real SignalR clients.
/// </summary>
[Slow]
[Row("G40")]
public sealed class SignalRProcessTests : IAsyncLifetime
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(3);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gossip-");
    private readonly string[] _addresses = [.. Ports.Find(3).Select(port => $"127.0.0.1:{port}")];
    private readonly List<NodeProcess> _processes = [];
    private readonly List<HubConnection> _connections = [];

    [Fact]
    public async Task A_killed_instance_holds_up_nobody_and_serves_clients_after_its_restart()
    {
        var instances = await Task.WhenAll(StartAsync(0), StartAsync(1), StartAsync(2));
        var first = await ConnectAsync(instances[0]);
        var second = await ConnectAsync(instances[1]);
        var doomed = await ConnectAsync(instances[2]);
        await JoinAsync(first, first, second, doomed);
        await doomed.SayAsync("before");
        Assert.Equal(["before", "before", "before"], await HearAsync(first, second, doomed));
        Assert.Equal(second.Id, await first.AskAsync(second));

        var unanswered = first.AskAsync(doomed.Silence());
        await doomed.Asked.Task.WaitAsync(Deadline);
        await instances[2].KillAsync();
        await second.SayAsync("meanwhile");
        Assert.Equal(["meanwhile", "meanwhile"], await HearAsync(first, second));

        var newcomer = await ConnectAsync(await StartAsync(2));
        await JoinAsync(second, newcomer);
        Assert.Equal(nameof(IOException), await unanswered);
        await second.SayAsync("after");
        Assert.Equal(["after", "after", "after"], await HearAsync(first, second, newcomer));
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        _processes.ForEach(process => process.Dispose());
        foreach (var connection in _connections)
        {
            await connection.DisposeAsync();
        }

        _folder.Delete(recursive: true);
    }

    /// <summary>Repeats a call until the instances have found each other.</summary>
    private static async Task JoinAsync(Client caller, params Client[] members)
    {
        foreach (var member in members)
        {
            await NodeCluster.UntilAsync(
                async () =>
                {
                    var joining = caller.Connection.InvokeAsync("Join", member.Id, "room");
                    await joining.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    return joining.IsCompletedSuccessfully;
                },
                Deadline,
                "A client could not be added to the group.");
        }
    }

    private static Task<string[]> HearAsync(params Client[] clients) => Task
        .WhenAll(clients.Select(client => client.Heard.Reader.ReadAsync().AsTask()))
        .WaitAsync(Deadline);

    private async Task<NodeProcess> StartAsync(int index)
    {
        var process = NodeProcess.Launch(
            Path.Combine(_folder.FullName, $"{index}"),
            [.. Self.Command, SignalRWorker.Verb, SignalRWorker.OwnBackplane]);
        _processes.Add(process);
        await process.OpenAsync(_addresses[index], _addresses.Except([_addresses[index]]), 0, null);
        return process;
    }

    private async Task<Client> ConnectAsync(NodeProcess instance)
    {
        var connection = new HubConnectionBuilder()
            .WithUrl((string)(await instance.AskAsync("status"))["url"]!)
            .WithServerTimeout(Deadline).Build();
        connection.HandshakeTimeout = Deadline;
        _connections.Add(connection);
        var client = new Client(connection);
        await connection.StartAsync();
        return client;
    }

    private sealed class Client
    {
        private volatile bool _isSilent;

        public Client(HubConnection connection)
        {
            Connection = connection;
            connection.On<string>("Hear", text => Heard.Writer.TryWrite(text));
            connection.On("Answer", AnswerAsync);
        }

        public HubConnection Connection { get; }

        public string Id => Connection.ConnectionId!;

        public Channel<string> Heard { get; } = Channel.CreateUnbounded<string>();

        public TaskCompletionSource Asked { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Client Silence()
        {
            _isSilent = true;
            return this;
        }

        public Task SayAsync(string text) =>
            Connection.InvokeAsync("Say", "room", text).WaitAsync(Deadline);

        public Task<string> AskAsync(Client other) =>
            Connection.InvokeAsync<string>("Ask", other.Id).WaitAsync(Deadline);

        private Task<string> AnswerAsync()
        {
            Asked.TrySetResult();
            return _isSilent ? new TaskCompletionSource<string>().Task : Task.FromResult(Id);
        }
    }
}
