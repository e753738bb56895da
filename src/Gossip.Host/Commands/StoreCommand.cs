using System.CommandLine;
using Gossip.Actors;
using Gossip.Actors.Storage;
using Gossip.Host.Api;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary><c>gossip store</c>: backups, checks, repair and space of a data directory.</summary>
internal static class StoreCommand
{
    private const string BackupHelp =
        "Writes a data directory into one new file, as it is at one moment; its node may run "
        + "meanwhile. The file holds the node's key too: only you may read it.";

    private const string RestoreHelp =
        "Makes a new data directory of a backup. Its node gets what it lacks from its peers, and "
        + "writes its own entries in a new log. Never run it beside the node that was saved.";

    private const string CompactHelp =
        "Gives the space of deleted entries back to the disk. The node must be stopped, and the "
        + "disk must have room for the entries once more.";

    private const string VerifyHelp =
        "Checks the store's file and the hashes of every entry, whether its node runs or not; "
        + "exit 1 when something is damaged or missing. See also: gossip verify.";

    private const string RepairHelp =
        "Writes a damaged store anew with all that is intact, and keeps the old file. The node "
        + "must be stopped; it fetches the rest from its peers, and delivers it once more.";

    public static Command Create(TimeProvider time)
    {
        var to = Argument("FILE", "The new file.");
        var from = Argument("FILE", "The backup.");
        var force = Flag("--force", "Also where policies, blocks or subscriptions are lost.");
        return new("store",
            "Backups, checks, repair and space of a data directory.\n\n"
            + ExitCode.Explanation)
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
            new Command("verify", VerifyHelp).Shows(time, GossipStoreFile.Verify, Text, IsIntact),
            new Command("repair", RepairHelp) { force }.Runs(
                time,
                (result, data, progress, stop) => Task.FromResult(
                    GossipStoreFile.Repair(data, result.GetValue(force), progress, stop)),
                done => $"entries {done.Entries}, {done.Missing} to be fetched from peers; the "
                    + $"file as it was: {done.Kept}"),
            new Command("stats", "Shows what each topic holds, whether the node runs or not.")
                .Shows(time, (data, _, _) => Count(data), Text),
        };
    }

    private static bool IsIntact(StoreCheck found) => found is { Missing: 0, Problem: null };

    private static string Text(StoreCheck found) => IsIntact(found)
        ? $"entries {found.Entries}, all intact"
        : (found.Problem is null
            ? $"entries {found.Entries} intact, {found.Missing} damaged or missing"
            : $"the file is damaged: {found.Problem}")
            + "\nStop the node and run: gossip store repair";

    private static StoreStatsShape Count(string data) => new(
        GossipStoreFile.BytesIn(data),
        [.. GossipStoreFile.Count(data).Select(t => new StoredShape(t.Topic.Value, t.Statistics))]);

    private static string Text(StoreStatsShape store) => string.Join('\n', Terminal.Columns(
            store.Topics, ("TOPIC", t => t.Topic), ("LOGS", t => t.Held.Logs),
            ("ENTRIES", t => t.Held.Entries), ("PAYLOADS", t => t.Held.Payloads),
            ("BYTES", t => t.Held.Bytes), ("OLDEST", t => Terminal.Time(t.Held.Oldest)),
            ("NEWEST", t => Terminal.Time(t.Held.Newest)))
        .Append($"{SqliteStore.FileName} and its payloads: {store.FileBytes} bytes"));

    private static async Task<FileInfo> CompactAsync(string data, CancellationToken stop)
    {
        var file = new FileInfo(GossipStoreFile.In(data));
        using var held = DataDirectory.Open(data);
        await using (var store = await SqliteStore.OpenAsync(data, stop))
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
            written => $"{written.File}  {written.Bytes} bytes");

    /// <summary>As above, for an action without arguments that prints what it found.</summary>
    private static Command Shows<T>(
        this Command command, TimeProvider time,
        Func<string, IProgress<string>, CancellationToken, T> action, Func<T, string> text,
        Func<T, bool>? isGood = null) => command.Runs(
        time, (_, data, progress, stop) => Task.FromResult(action(data, progress, stop)), text,
        isGood);

    private static Command Runs<T>(
        this Command command, TimeProvider time,
        Func<ParseResult, string, IProgress<string>, CancellationToken, Task<T>> action,
        Func<T, string> text, Func<T, bool>? isGood = null)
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
                terminal.Print(terminal.IsJson ? ApiJson.Text(done) : text(done));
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

/// <summary>A file that was written, and its size.</summary>
internal sealed record StoreFileShape(string File, long Bytes);

/// <summary>The size of a store's file, and what its topics hold.</summary>
internal sealed record StoreStatsShape(long FileBytes, StoredShape[] Topics);

internal sealed record StoredShape(string Topic, StoreStatistics Held);
