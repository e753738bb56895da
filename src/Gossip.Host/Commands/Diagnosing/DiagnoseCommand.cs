using System.CommandLine;
using Gossip.Actors.Platform.Telemetry;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;
using Gossip.Host.Contracts;
using Gossip.Host.Output;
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
        var all = Flag("--all-missing",
            "Diagnose every entry that this node has and the other one lacks.");
        var to = Option<string?>(
            "--to", "DID", "The node that lacks the entry. Default: the node whose API is used.");
        var topic = Option<string?>("--topic", "TOPIC", TraceCommand.TopicHelp);
        var wait = Option("--wait", "SECONDS", "How long to wait for the entry first.", 0)
            .Check(seconds => seconds < 0 ? "--wait must be at least 0 seconds." : null);
        var fix = Flag("--fix",
            "Connect to the other node, run an anti-entropy round, and check again. This changes "
            + "no rights, blocks or data.");
        var command = new Command("diagnose",
            CommandHelp.Of(
                "Explains why a node lacks an entry.",
                "Prints the cause, the evidence, and the command that fixes it. Exits with 0 if "
                + "the node has the entry, with 1 if a cause was found, and with 2 if the cause is "
                + "unknown.",
                "gossip diagnose --entry 5f1c9a20 --to DID"))
        {
            entry, all, to, topic, wait, fix,
        };
        command.Validators.Add(result =>
        {
            if (result.GetValue(entry) is null != result.GetValue(all))
            {
                result.AddError("Specify either --entry or --all-missing.");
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
            new(HttpMethod.Post, $"/peers/{NodeClient.EncodeSegment(did)}/mend"), call.Stop);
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
            "cause-found" =>
                $"{found.Node} lacks the entry, or has not delivered it to its readers:",
            _ => $"{found.Node} lacks the entry, and the cause is unknown.",
        },
        .. found.Findings.Select(finding =>
            $"{finding.Code} {finding.Cause}\n  evidence   {finding.Evidence}\n  fixed by   "
            + $"{finding.Who}"
            + (CommandOf(finding, again) is { } command ? $"\n  command    {command}" : "")),
        .. found.Warnings.Select(warning => $"warning: {warning}"),
    ]);

    private static string? CommandOf(FindingShape finding, string again) =>
        finding is { Command: { } command, CommandForThisNode: true }
            ? ShellCommand.AddOptions(command, again)
            : finding.Command;

    private static void Print(AllMissingShape answer, Terminal terminal, string again)
    {
        if (answer.Missing.Length == 0)
        {
            terminal.Print($"{answer.Node} has all entries that this node has.");
        }

        Array.ForEach(answer.Warnings, warning => terminal.Print($"warning: {warning}"));
        foreach (var cause in answer.Missing.GroupBy(m => m.Diagnosis.Findings.FirstOrDefault()))
        {
            terminal.Print(cause.Key is { } finding
                ? $"{finding.Code} {finding.Cause}"
                    + (finding.Stage == "connection" ? $"\n  evidence {finding.Evidence}" : "")
                    + (CommandOf(finding, again) is { } command ? $"\n  command  {command}" : "")
                : "The cause is unknown:");
            foreach (var log in cause)
            {
                terminal.Print(
                    $"  {Plural.Entries(log.Count)} of {log.Topic}: {log.Log}#{log.Slots}");
            }
        }
    }
}
