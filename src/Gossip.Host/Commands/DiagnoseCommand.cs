using System.CommandLine;
using Gossip.Actors.Diagnostics;
using Gossip.Host.Api;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary>
/// <c>gossip diagnose</c>: tells why a node lacks an entry, with evidence and the command that
/// mends it. Exit 0: it has it; 1: the cause is found; 2: unknown.
/// </summary>
internal static class DiagnoseCommand
{
    /// <summary>Time between two looks while the entry may still come.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(0.5);

    public static Command Create(TimeProvider time)
    {
        var entry = Option<string?>("--entry", "ENTRY", TraceCommand.EntryHelp);
        var all = Flag("--all-missing", "Every entry that the node holds and the other lacks.");
        var to = Option<string?>(
            "--to", "DID", "The node that lacks it. Without it: the one that is asked.");
        var topic = Option<string?>("--topic", "TOPIC", TraceCommand.TopicHelp);
        var wait = Option("--wait", "SECONDS", "Time in which the entry may still come.", 0)
            .Check(seconds => seconds < 0 ? "--wait: 0 seconds or more." : null);
        var fix = Flag("--fix",
            "Dials the other node if it is not connected, and compares with it, then looks again. "
            + "Changes no rights, blocks or data.");
        var command = new Command("diagnose",
            "Tells why a node lacks an entry: the cause, what shows it, and who can mend it with "
            + "which command.\n\nExit codes: 0 it has the entry, 1 the cause is found, 2 unknown, "
            + "or usage; 3 no node could be reached, 4 the node refused.")
        {
            entry, all, to, topic, wait, fix,
        };
        command.Validators.Add(result =>
        {
            if (result.GetValue(entry) is null != result.GetValue(all))
            {
                result.AddError("Give either --entry or --all-missing.");
            }
        });
        return command.Asks(async call =>
        {
            var (did, name) = (call.Result.GetValue(to), call.Result.GetValue(topic));
            if (call.Result.GetValue(fix))
            {
                await MendAsync(did, call);
            }

            return call.Result.GetValue(all)
                ? await FindMissingAsync(
                    TraceCommand.Path("/missing", ("to", did), ("topic", name)), call)
                : await DiagnoseAsync(
                    TraceCommand.Path(
                        "/diagnosis", ("entry", call.Result.GetValue(entry)), ("to", did),
                        ("topic", name)),
                    time, TimeSpan.FromSeconds(call.Result.GetValue(wait)), call);
        });
    }

    private static async Task MendAsync(string? did, ClientCall call)
    {
        did ??= (await call.Node.SendAsync<StatusShape>(
            new(HttpMethod.Get, "/status"), call.Stop)).Did;
        await call.Node.SendAsync<MendedShape>(
            new(HttpMethod.Post, $"/peers/{Uri.EscapeDataString(did)}/mend"), call.Stop);
    }

    private static async Task<int> FindMissingAsync(string path, ClientCall call)
    {
        var answer = await call.ShowAsync<AllMissingShape>(
            new(HttpMethod.Get, path), missing => Print(missing, call.Terminal, call.Again));
        return answer.Missing.Length == 0 ? ExitCode.Done : ExitCode.Failed;
    }

    private static async Task<int> DiagnoseAsync(
        string path, TimeProvider time, TimeSpan wait, ClientCall call)
    {
        for (var begun = time.GetTimestamp(); time.GetElapsedTime(begun) < wait;)
        {
            var now = await call.Node.SendAsync<DiagnosisShape>(
                new(HttpMethod.Get, path), call.Stop);
            if (now.Verdict == "delivered")
            {
                break;
            }

            await Task.Delay(Interval, time, call.Stop);
        }

        var found = await call.ShowAsync<DiagnosisShape>(
            new(HttpMethod.Get, path), answer => Print(answer, call.Terminal, call.Again));
        return found.Verdict switch
        {
            "delivered" => ExitCode.Done,
            "cause-found" => ExitCode.Failed,
            _ => ExitCode.Unknown,
        };
    }

    private static void Print(DiagnosisShape found, Terminal terminal, string again)
    {
        terminal.Print(Text(found, again));
        terminal.Print("");
        terminal.Table(found.Stages,
            ("STAGE", s => s.Stage),
            ("STATE", s => s.State == "failed" ? "FAIL" : s.State),
            ("", s => string.Join(", ",
                found.Findings.Where(f => f.Stage == s.Stage).Select(f => f.Code))));
    }

    /// <summary>The verdict, then each finding with its evidence.</summary>
    internal static string Text(DiagnosisShape found, string again) => string.Join('\n',
    [
        found.Verdict switch
        {
            "delivered" => $"Q2 {found.Node} has delivered the entry.",
            "cause-found" => $"{found.Node} lacks the entry, or its readers do:",
            _ => $"Unknown why {found.Node} lacks the entry.",
        },
        .. found.Findings.Select(finding =>
            $"{finding.Code} {finding.Cause}\n  evidence   {finding.Evidence}\n"
            + $"  who mends  {finding.Who}"
            + (CommandOf(finding, again) is { } command ? $"\n  how        {command}" : "")),
    ]);

    private static string? CommandOf(FindingShape finding, string again) =>
        finding is { Command: { } command, CommandForThisNode: true }
            ? ShellCommand.AddOptions(command, again)
            : finding.Command;

    private static void Print(AllMissingShape answer, Terminal terminal, string again)
    {
        if (answer.Missing.Length == 0)
        {
            terminal.Print($"{answer.Node} lacks nothing that this node holds.");
        }

        foreach (var cause in answer.Missing.GroupBy(m => m.Diagnosis.Findings.FirstOrDefault()))
        {
            terminal.Print(cause.Key is { } finding
                ? $"{finding.Code} {finding.Cause}"
                    + (CommandOf(finding, again) is { } command ? $"\n  how  {command}" : "")
                : "Unknown why:");
            foreach (var log in cause)
            {
                terminal.Print($"  {log.Count} entries of {log.Topic}: {log.Log}#{log.Slots}");
            }
        }
    }
}
