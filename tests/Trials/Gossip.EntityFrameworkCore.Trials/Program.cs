using System.CommandLine;
using Gossip.EntityFrameworkCore.Trials;
using Gossip.Tests.Storage;

if (args is [TrialInstance.Command, .. var settings])
{
    await TrialInstance.RunAsync(settings);
    return 0;
}

if (args is [StartingService.Command, var database, var hasGossip])
{
    await StartingService.RunAsync(database, bool.Parse(hasGossip));
    return 0;
}

if (args is [InboxService.Command, var tables, var folder])
{
    await InboxService.RunAsync(tables, folder);
    return 0;
}

var postgres = new Option<bool>("--postgres")
{
    Description = "Start a PostgreSQL server instead of using SQLite.",
    Recursive = true,
};
var root = new RootCommand("Trials and benchmarks of the outbox and the inbox.") { postgres };
Add("kills", "Kill three instances under load.", "--kills", 50, KillTrial.RunAsync);
Add("late-commit", "Commit long after later transactions.", "--seconds", 60, LateCommit.RunAsync);
Add("throughput", "Compare a message with a plain row.", "--seconds", 10,
    (shop, seconds) => Throughput.RunAsync(shop, seconds, callers: 32));
Add("one-caller", "The same with a single caller.", "--seconds", 10,
    (shop, seconds) => Throughput.RunAsync(shop, seconds, callers: 1));
Add("latency", "Compare the outbox with a direct publish.", "--messages", 200, Latency.RunAsync);
Add("service-start", "Compare a start with and without Gossip.", "--pairs", 10,
    ServiceStart.RunAsync);
Add("inbox", "Compare handlers with the inbox with the last release.", "--pairs", 9,
    InboxComparison.RunAsync);
Add("inbox-batches", "Compare batches in the inbox with single messages.", "--pairs", 9,
    BatchComparison.RunAsync);
return await root.Parse(args).InvokeAsync();

void Add<T>(string name, string help, string flag, int full, Func<Shop, int, Task<T>> run)
{
    var size = new Option<int>(flag) { DefaultValueFactory = _ => full };
    var command = new Command(name, help) { size };
    command.SetAction(async line =>
    {
        var server = line.GetValue(postgres) ? new PostgresServer { UsesFsync = true } : null;
        await (server?.InitializeAsync() ?? Task.CompletedTask);
        try
        {
            await using var shop = await Shop.CreateAsync(server);
            var report = await run(shop, line.GetValue(size));
            Console.WriteLine(report);
            return report is KillReport { HasPassed: false } ? 1 : 0;
        }
        finally
        {
            await (server?.DisposeAsync() ?? Task.CompletedTask);
        }
    });
    root.Add(command);
}
