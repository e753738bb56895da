using Microsoft.AspNetCore.SignalR;

namespace Gossip.AspNetCore.Tests.SignalR.Differential;

/// <summary>
/// Makes the calls that a seed chooses, and writes down what the application and its clients see.
/// No choice depends on a result, so a seed makes the same calls with every backplane.
/// </summary>
/// <param name="seed">Chooses the steps.</param>
/// <param name="createHost">Creates an instance beside those that are running.</param>
internal sealed class ScriptRun(int seed, Func<IEnumerable<ShopHost>, ShopHost> createHost)
    : IAsyncDisposable
{
    private const int Steps = 50;
    private const int HostsMax = 3;

    private static readonly string[] Groups = ["red", "blue", "grün"];
    private static readonly string[] Users = ["ann", "bob", "eve"];

    private static readonly string[] AbsentUsers =
        [.. Enumerable.Range(0, 7500).Select(number => $"{number:d36}")];

    private readonly Random _random = new(seed);
    private readonly List<ShopHost> _hosts = [];
    private readonly List<ScriptClient> _clients = [];

    /// <summary>One for each instance. They only show that messages have arrived there.</summary>
    private readonly List<ScriptClient> _witnesses = [];

    private int _numbers;

    public List<string> Transcript { get; } = [];

    /// <summary>
    /// Microsoft's backplane can throw a <see cref="NullReferenceException"/> if it connects during
    /// a send to several recipients.
    /// </summary>
    public bool ConnectsJobsFirst { get; init; }

    public async Task RunAsync()
    {
        await StartHostAsync();
        await StartHostAsync();
        for (var step = 0; step < Steps; step++)
        {
            var next = ChooseStep();
            Transcript.Add($"{next.Method.Name} at #{_numbers}");
            await next().WaitAsync(HubClient.Deadline);
        }

        await DisconnectAsync([.. _clients]);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var client in _clients.Concat(_witnesses))
        {
            await client.Connection.DisposeAsync();
        }

        await Task.WhenAll(_hosts.Select(host => host.DisposeAsync().AsTask()));
    }

    private Func<Task> ChooseStep() => _clients.Count < 4 ? ConnectAsync : _random.Next(100) switch
    {
        < 45 => SendFromInstanceAsync,
        < 65 => JoinAsync,
        < 71 => LeaveAsync,
        < 81 => InvokeAsync,
        < 85 => ExportAsync,
        < 91 => ConnectAsync,
        < 95 => DisconnectOneAsync,
        < 97 => RunJobAsync,
        _ => _hosts.Count < HostsMax ? StartHostAsync : StopHostAsync,
    };

    private T Pick<T>(params IReadOnlyList<T> items) => items[_random.Next(items.Count)];

    private string[] PickSome(IEnumerable<string> items) =>
        [.. items.Where(_ => Pick(true, false))];

    private int PickSize() => _random.Next(30) == 0 ? 300_000 : Pick(0, 10, 100, 5000);

    private async Task StartHostAsync()
    {
        var host = createHost(_hosts);
        _hosts.Add(host);
        await host.StartAsync();
        _witnesses.Add(await ScriptClient.ConnectAsync(host, "witness", usesMessagePack: false));
        await SendAsync(host);

        // An instance waits only three seconds for the others to know it, which a stall outlasts.
        await SettleAsync();
    }

    /// <summary>The instance stops right after its last messages.</summary>
    private async Task StopHostAsync()
    {
        await using var host = Pick(_hosts);
        await DisconnectAsync(_clients.FindAll(client => client.Host == host));
        var witness = _witnesses.Single(witness => witness.Host == host);
        await witness.Connection.DisposeAsync();
        _witnesses.Remove(witness);
        await SendAsync(host);
        await host.StopAsync();
        _hosts.Remove(host);
    }

    private async Task RunJobAsync()
    {
        var job = createHost(_hosts);
        await job.RunJobAsync(Pick(Enum.GetValues<JobKind>()), async clients =>
        {
            if (ConnectsJobsFirst)
            {
                await clients.Client("unknown").SendAsync("Connect");
            }

            await SendAsync(job);
        });
    }

    private async Task ConnectAsync()
    {
        await SettleAsync();
        _clients.Add(await ScriptClient.ConnectAsync(Pick(_hosts), Pick(Users), Pick(true, false)));
    }

    private Task DisconnectOneAsync() => DisconnectAsync([Pick(_clients)]);

    private async Task DisconnectAsync(List<ScriptClient> clients)
    {
        await SettleAsync();
        foreach (var client in clients)
        {
            // The server would remove the client later, and Redis would stay subscribed until then.
            await Task.WhenAll(client.Groups.Select(
                group => client.Host.Chat.Groups.RemoveFromGroupAsync(client.Id, group)));
            await client.Connection.DisposeAsync();
            Transcript.AddRange(client.Received.Select(line => $"{client.User} got {line}"));
            _clients.Remove(client);
        }
    }

    private Task SendFromInstanceAsync() => SendAsync(Pick(_hosts));

    /// <summary>Sends a few messages to one audience, awaiting each or only all.</summary>
    private async Task SendAsync(ShopHost host)
    {
        var (name, audience) = PickAudience(host.Chat.Clients);
        var (awaitsEach, first) = (Pick(true, false), _numbers);
        List<Task> sends = [];
        for (var left = name == "many users" ? 1 : Pick(1, 1, 3, 10); left > 0; left--)
        {
            // With Redis, the copies for several groups overtake each other, and so do the calls
            // that wait for its connection.
            var stream = $"{name} {(name == "groups" ? _numbers : first)}";
            var text = new string('x', name == "many users" ? 2 : PickSize());
            sends.Add(audience.SendAsync("Record", stream, _numbers++, text));
            await (awaitsEach ? sends[^1] : sends[0]);
        }

        await Task.WhenAll(sends);
    }

    private (string Name, IClientProxy Audience) PickAudience(IHubClients clients)
    {
        string[] ids = [.. _clients.Select(client => client.Id), "unknown"];
        return _random.Next(46) switch
        {
            < 5 => ("all", clients.All),
            < 10 => ("all except", clients.AllExcept(PickSome(ids))),
            < 15 => ("client", clients.Client(Pick(ids))),
            < 20 => ("clients", clients.Clients(PickSome(ids))),
            < 25 => ("group", clients.Group(Pick(Groups))),
            < 30 => ("group except", clients.GroupExcept(Pick(Groups), PickSome(ids))),
            < 35 => ("groups", clients.Groups(PickSome(Groups))),
            < 40 => ("user", clients.User(Pick(Users))),
            < 45 => ("users", clients.Users(PickSome(Users))),
            _ => ("many users", clients.Users([.. AbsentUsers, .. PickSome(Users)])),
        };
    }

    /// <summary>Any instances send to the group just before and just after the join.</summary>
    private async Task JoinAsync()
    {
        var (client, group) = (Pick(_clients), Pick(Groups));
        await SendToGroupAsync(group, "before the join");

        // If Redis already sends the group's messages to the instance, they race with the join.
        if (_clients.Exists(other => other.Host == client.Host && other.Groups.Contains(group)))
        {
            await SettleAsync();
        }

        await Pick(_hosts).Chat.Groups.AddToGroupAsync(client.Id, group);
        client.Groups.Add(group);
        await SendToGroupAsync(group, "after the join");
    }

    private async Task LeaveAsync()
    {
        var (client, group) = (Pick(_clients), Pick(Groups));
        await SettleAsync();
        await Pick(_hosts).Chat.Groups.RemoveFromGroupAsync(client.Id, group);
        client.Groups.Remove(group);
        await SendToGroupAsync(group, "after the removal");
    }

    private Task SendToGroupAsync(string group, string when) => Pick(_hosts).Chat.Clients
        .Group(group).SendAsync("Record", $"{when} {_numbers}", _numbers++, "");

    private async Task InvokeAsync()
    {
        var id = _random.Next(5) == 0 ? "unknown" : Pick(_clients).Id;
        var count = Pick(PickSize(), PickSize(), -1);
        try
        {
            var result = await Pick(_hosts).Chat.Clients.Client(id)
                .InvokeAsync<string>("Repeat", count, CancellationToken.None);
            Transcript.Add($"the result has {result.Length} characters");
        }
        catch (Exception e) when (e is IOException or HubException)
        {
            Transcript.Add($"{e.GetType().Name}: {(e is HubException ? e.Message : "")}");
        }
    }

    private async Task ExportAsync()
    {
        using var client = await SocketClient.ConnectAsync(Pick(_hosts).Url);
        var ending = Pick(Enum.GetValues<ExportEnding>());
        var rows = await client.ExportAsync(Pick(5, 200), Pick(10, 10_000), ending);
        Transcript.Add($"{ending} follows {rows} rows");
    }

    /// <summary>
    /// Waits until all messages so far have arrived. A marker follows them from each instance,
    /// which is Gossip's order, and to each audience, which is that of Redis.
    /// </summary>
    private async Task SettleAsync()
    {
        var clients = _hosts[0].Chat.Clients;
        Task[] markers =
        [
            .. _hosts.Select(host => MarkAsync(host.Chat.Clients.All, _clients.Concat(_witnesses))),
            .. Groups.Select(group =>
                MarkAsync(clients.Group(group), _clients.Where(c => c.Groups.Contains(group)))),
            MarkAsync(clients.Users(Users), _clients),
            MarkAsync(clients.Clients([.. _clients.Select(client => client.Id)]), _clients),
        ];
        await Task.WhenAll(markers).WaitAsync(HubClient.Deadline);
    }

    private async Task MarkAsync(IClientProxy audience, IEnumerable<ScriptClient> recipients)
    {
        var marker = $"{_numbers++}";
        await audience.SendAsync("Mark", marker);
        await Task.WhenAll(recipients.Select(client => client.WaitForAsync(marker)));
    }
}
