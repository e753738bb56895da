using System.CommandLine;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Actors.Api.Contracts;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;
using Gossip.Host.Contracts;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary>
/// <c>gossip bugreport</c>: writes what others need to understand a fault into one file, without
/// payloads, and with names in place of topics, identities and addresses.
/// </summary>
internal static class BugReportCommand
{
    private const string Removed = "(removed)";

    private static readonly string[] Paths =
        ["/version", "/status", "/limits", "/peers", "/topics", "/actors", "/status/actors"];

    public static Command Create()
    {
        var file = Option<FileInfo>(
            "--out", "FILE", "The file to write.", new FileInfo("gossip-bugreport.json"));
        return new Command("bugreport",
            CommandHelp.Of(
                "Writes a node's state to a file for a bug report.",
                "The file contains no messages, keys or tokens. Topics, identities and addresses "
                + "are replaced by names such as topic-1. Read it before you send it.",
                "gossip bugreport --out report.json"))
        {
            file,
        }.Asks(async call =>
        {
            var report = new JsonObject { ["system"] = DescribeSystem() };
            foreach (var path in Paths)
            {
                report[path] = JsonNode.Parse(await call.Node.GetAsync(path, call.Stop));
            }

            var topics = report["/topics"]!["topics"]!.AsArray();
            var actors = report["/status/actors"]!["actors"]!.AsArray();
            var words = WordsOf(topics, report["/peers"]!["peers"]!.AsArray(), report["/status"]!);
            var redaction = new Redaction(words.Concat(TopicsOfJobs(actors)));
            foreach (var topic in topics)
            {
                topic!.AsObject().Remove("rows"); // One for each log: there may be a million.
                topic.AsObject().Remove("id"); // By it anybody can check a guessed name.
                (topic["policy"] as JsonObject)?.Remove("ref");
            }

            // They quote hosts and network names of strangers, which the redaction does not know.
            report["/status"]!.AsObject().Remove("peerWarnings");
            RemoveApplicationText(report["/status"]!);
            foreach (var actor in actors)
            {
                var path = Uri.UnescapeDataString($"{actor!["path"]}");
                actor["path"] = path;
                if (path.Contains("/jobs/", StringComparison.Ordinal) && actor["fault"] is not null)
                {
                    actor["fault"] = Removed;
                }
            }

            var target = call.Result.GetValue(file)!;
            await File.WriteAllTextAsync(
                target.FullName, redaction.Apply(report)!.ToJsonString(Indented) + "\n", call.Stop);
            call.Terminal.Print(call.Terminal.IsJson
                ? ApiJson.Text<JsonNode>(new JsonObject { ["file"] = target.FullName })
                : $"wrote {target.FullName}; review it before you send it");
            return ExitCode.Done;
        });
    }

    private static readonly JsonSerializerOptions Indented = new(ApiJson.Shared.Options)
    {
        WriteIndented = true,
    };

    /// <summary>
    /// A problem can quote ids of entities, rows of an outbox, or any exception of the application.
    /// Its code, its topic and the name of its job say enough.
    /// </summary>
    private static void RemoveApplicationText(JsonNode status)
    {
        foreach (var problem in ProblemsIn(status))
        {
            problem["message"] = Removed;
            problem["remedy"] = Removed;
            if ($"{problem["code"]}" != NodeProblemCodes.JobFailed)
            {
                problem["subject"] = null;
            }
        }

        // A node of 0.6.0 repeats the text of the problems in these fields.
        status.AsObject().Remove("topicWarnings");
        status.AsObject().Remove("consumerFault");
    }

    /// <summary>Includes the notices, which a node of 0.6.0 does not have.</summary>
    private static IEnumerable<JsonObject> ProblemsIn(JsonNode status) =>
        status["problems"]!.AsArray().Concat(status["notices"]?.AsArray() ?? [])
            .OfType<JsonObject>();

    /// <summary>A job, <c>NAME:TOPIC:OWNER</c>, can name a topic that the node lacks.</summary>
    private static IEnumerable<(string Kind, string Word)> TopicsOfJobs(JsonArray actors) =>
        from actor in actors
        let parts = $"{actor!["path"]}".Split(':')
        where parts.Length == 3 && parts[0].Contains("/jobs/", StringComparison.Ordinal)
        select ("topic", Uri.UnescapeDataString(parts[1]));

    private static JsonObject DescribeSystem() => new()
    {
        ["os"] = RuntimeInformation.OSDescription,
        ["architecture"] = $"{RuntimeInformation.OSArchitecture}",
        ["processors"] = Environment.ProcessorCount,
        ["memoryBytes"] = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes,
        ["command"] = ApiNames.Version,
    };

    private static IEnumerable<(string Kind, string Word)> WordsOf(
        JsonArray topics, JsonArray peers, JsonNode status) =>
    [
        .. topics.Select(topic => ("topic", $"{topic!["name"]}")),
        .. ProblemsIn(status).Select(problem => ("topic", $"{problem["topic"]}")),
        ("network", $"{status["network"]}"),
        .. peers.Append(status).Select(node => ("name", $"{node!["name"]}")),
        .. peers.Append(status).Select(node => ("region", $"{node!["region"]}")),
        .. peers.Append(status).Select(node => $"{node!["address"]}")
            .Select(address => ("host", address[..Math.Max(address.LastIndexOf(':'), 0)]))
            .Where(host => host.Item2 is not ("127.0.0.1" or "localhost")),
        ("host", Environment.MachineName),
        ("user", Environment.UserName),
    ];
}
