using System.CommandLine;
using Gossip.Actors;
using Gossip.Actors.Api.Maintenance;
using Gossip.Actors.Storage;
using Gossip.Host.Configuration;
using Gossip.Host.Contracts;
using Gossip.Host.Output;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary><c>gossip store</c>: backups, checks, repair and space of a data directory.</summary>
internal static class StoreCommand
{
    private static readonly string BackupHelp = CommandHelp.Of(
        "Writes a consistent backup of a data directory to a new file.",
        "The node can keep running. The file contains the node key, so only you can read it.",
        "gossip store backup backup.zip --data DIR");

    private static readonly string RestoreHelp = CommandHelp.Of(
        "Creates a data directory from a backup.",
        "The restored node fetches what it lacks from its peers, and writes to a new log. "
        + "Never run it at the same time as the original node.",
        "gossip store restore backup.zip --data DIR");

    private static readonly string CompactHelp = CommandHelp.Of(
        "Returns the space of deleted entries to the file system.",
        "The node must be stopped, and the disk needs free space of twice the size of gossip.db.",
        "gossip store compact --data DIR");

    private static readonly string VerifyHelp = CommandHelp.Of(
        "Checks the store's file and the hashes of all entries.",
        "The node can be running or stopped. Exits with 1 if anything is damaged or missing. "
        + "See also gossip verify.",
        "gossip store verify --data DIR");

    private static readonly string RepairHelp = CommandHelp.Of(
        "Rebuilds a damaged store from what is intact.",
        "The node must be stopped. The old file is kept. The node then fetches the rest from "
        + "its peers and delivers it again.",
        "gossip store repair --data DIR");

    public static Command Create(TimeProvider time)
    {
        var to = Argument("FILE", "The file to create.");
        var from = Argument("FILE", "The backup file.");
        var force = Flag("--force", "Repair even if policies, blocks or subscriptions are lost.");
        return new("store",
            CommandHelp.Of(
                "Backs up, restores, checks or compacts a data directory.",
                "gossip store backup backup.zip --data DIR"))
        {
            new Command("backup", BackupHelp) { to }.Handles(time, (result, data, progress, stop) =>
            {
                var file = Path.GetFullPath(result.GetValue(to)!);
                GossipBackup.Write(data, file, progress, stop);
                return Task.FromResult(new FileInfo(file));
            }),
            new Command("restore", RestoreHelp) { from }.Handles(
                time, (result, data, progress, stop) =>
                {
                    GossipBackup.Restore(result.GetValue(from)!, data, progress, stop);
                    return Task.FromResult(new FileInfo(Path.Combine(data, SqliteStore.FileName)));
                }),
            new Command("compact", CompactHelp).Handles(
                time, (_, data, _, stop) => CompactAsync(data, stop)),
            new Command("verify", VerifyHelp).Shows(time, GossipStoreFile.Verify, Print, IsIntact),
            new Command("repair", RepairHelp) { force }.Runs(
                time,
                (result, data, progress, stop) => Task.FromResult(
                    GossipStoreFile.Repair(data, result.GetValue(force), progress, stop)),
                (done, terminal) => terminal.Print(
                    $"{Plural.Entries(done.Entries)} recovered, {done.Missing} to be fetched from "
                    + $"peers; the original file is kept as {done.Kept}")),
            new Command("stats", CommandHelp.Of(
                "Shows the size of each topic. The node can be running or stopped.",
                "gossip store stats --data DIR"))
                .WithWide().Shows(time, (data, _, _) => Count(data), Print),
        };
    }

    private static bool IsIntact(StoreCheck found) => found is { Missing: 0, Problem: null };

    private static void Print(StoreCheck found, Terminal terminal) => terminal.Print(Text(found));

    private static string Text(StoreCheck found) => IsIntact(found)
        ? $"{Plural.Entries(found.Entries)}, all intact"
        : (found.Problem is null
            ? $"{Plural.Entries(found.Entries)} intact, {found.Missing} damaged or missing"
            : $"the file is damaged: {found.Problem}")
            + "\nStop the node and run: gossip store repair";

    private static StoreStatsShape Count(string data) => new(
        GossipStoreFile.BytesIn(data),
        [.. GossipStoreFile.Count(data).Select(t => new StoredShape(t.Topic.Value, t.Statistics))]);

    /// <summary>It lists internal topics too, because they take space.</summary>
    private static void Print(StoreStatsShape store, Terminal terminal)
    {
        terminal.Table(
            store.Topics,
            ("TOPIC", t => terminal.IsWide ? t.Topic : ShortNames.Abbreviate(t.Topic)),
            ("LOGS", t => t.Held.Logs), ("ENTRIES", t => t.Held.Entries),
            ("MESSAGES", t => t.Held.Payloads), ("BYTES", t => t.Held.Bytes),
            ("OLDEST", t => Terminal.Time(t.Held.Oldest)),
            (Heading.Wide("NEWEST"), t => Terminal.Time(t.Held.Newest)));
        terminal.Print($"{SqliteStore.FileName} and its message files: {store.FileBytes} bytes");
    }

    private static async Task<FileInfo> CompactAsync(string data, CancellationToken stop)
    {
        var file = new FileInfo(GossipStoreFile.In(data));
        using var held = DataDirectory.Open(data);
        await using (var store = await SqliteStore.OpenAsync(
            data, hasRunBefore: false, TimeProvider.System, stop))
        {
            await store.CompactAsync(stop);
        }

        file.Refresh();
        return file;
    }

    /// <summary>Runs an action on a data directory, and prints the file that it wrote.</summary>
    private static Command Handles(
        this Command command, TimeProvider time,
        Func<ParseResult, string, IProgress<string>, CancellationToken, Task<FileInfo>> action) =>
        command.Runs(
            time,
            async (result, data, progress, stop) =>
            {
                var file = await action(result, data, progress, stop);
                return new StoreFileShape(file.FullName, file.Length);
            },
            (written, terminal) => terminal.Print($"{written.File}  {written.Bytes} bytes"));

    /// <summary>As above, for an action without arguments that prints what it found.</summary>
    private static Command Shows<T>(
        this Command command, TimeProvider time,
        Func<string, IProgress<string>, CancellationToken, T> action, Action<T, Terminal> print,
        Func<T, bool>? isGood = null) => command.Runs(
        time, (_, data, progress, stop) => Task.FromResult(action(data, progress, stop)), print,
        isGood);

    private static Command Runs<T>(
        this Command command, TimeProvider time,
        Func<ParseResult, string, IProgress<string>, CancellationToken, Task<T>> action,
        Action<T, Terminal> print, Func<T, bool>? isGood = null)
    {
        var data = Option(
            "--data", "DIR", "The data directory.", NodeRole.Member.Options.DataDirectory!);
        command.Options.Add(data);
        return command.Does(async (result, terminal, stop) =>
        {
            var progress = new Progress(terminal, time);
            try
            {
                var done = await action(result, result.GetValue(data)!, progress, stop);
                progress.End();
                if (terminal.IsJson)
                {
                    terminal.Print(CommandJson.Text(done));
                }
                else
                {
                    print(done, terminal);
                }

                return isGood?.Invoke(done) is false ? ExitCode.Failed : ExitCode.Done;
            }
            catch (GossipException e)
            {
                progress.End();
                throw CommandException.Failed(e.Code, e.Message);
            }
        });
    }
}
