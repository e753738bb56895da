using System.CommandLine;
using System.Text;
using Gossip.Actors.Platform.Telemetry;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;
using Gossip.Host.Contracts;
using Gossip.Host.Output;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary><c>gossip publish</c>: publishes texts, lines or a whole input to a topic.</summary>
internal static class PublishCommand
{
    public static Command Create(TimeProvider time)
    {
        var topic = Argument("TOPIC", "A public topic's name, or label@owner for an owned topic.");
        var inputs = new PublishInputOptions();
        var partitionKey = Option<string?>("--partition-key", "KEY",
            "The partition key of all messages. A consumer group handles messages with the same "
            + "key one at a time and in order. An empty key counts as none.");
        var subject = Option<string?>("--subject", "SUBJECT",
            "The subject of all messages, such as orders.eu.placed. Readers can select by it.")
            .Check(text => SubjectPattern.RefusalOf(text!, isPattern: false));
        var timeToLive = DurationOption.Create("--ttl",
            "The time to live of all messages, such as 30s or 2h. After it, subscriptions and "
            + "consumer groups pass over them.");
        var delay = DurationOption.Create("--delay",
            "Publish the messages after this time, such as 30s or 2h. Until then, gossip delayed "
            + "lists and cancels them.");
        var delayKey = Option<string?>("--delay-key", "KEY",
            "Replace the delayed message that waits under this key. You can cancel the message by "
            + "its key, and use the key again.");
        var terms = new AcksOptions();
        var command = new Command("publish",
            CommandHelp.Of(
                "Publishes messages to a topic.",
                "Exits when all messages are stored on the node's disk. The node joins the topic "
                + "if it does not replicate it yet.",
                "gossip publish news --message hello --header lang=en"))
        {
            topic,
        };
        inputs.AddTo(command);
        command.Options.Add(subject);
        command.Options.Add(partitionKey);
        command.Options.Add(timeToLive);
        command.Options.Add(delay);
        command.Options.Add(delayKey);
        terms.AddTo(command);
        return command.Asks(async call =>
        {
            var result = call.Result;
            var input = inputs.Open(result, options => ShellCommand.Format(
                "gossip publish", [result.GetValue(topic)!], options + call.Again));
            await using var source = input.Stream;
            var run = new PublishRun(
                call.Node, result.GetValue(topic)!,
                terms.Of(result) with
                {
                    PartitionKey = result.GetValue(partitionKey),
                    Subject = result.GetValue(subject),
                    TimeToLive = result.GetValue(timeToLive),
                    Delay = result.GetValue(delay),
                    DelayKey = result.GetValue(delayKey),
                },
                call.Terminal, time);
            return await run.RunAsync(input, call.Stop);
        });
    }

    private sealed class PublishRun(
        NodeClient node,
        string topic,
        PublishQueryString terms,
        Terminal terminal,
        TimeProvider time)
    {
        private static readonly TimeSpan ProgressAfter = TimeSpan.FromSeconds(2);
        private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(1);

        private readonly long _started = time.GetTimestamp();
        private TimeSpan _told = ProgressAfter - ProgressInterval;
        private bool _isLive;
        private long _payloads;
        private long _entries;
        private string[] _holders = [];
        private string _entry = "";
        private long _positionBefore;
        private int _repeated;
        private ReceiptShape? _scheduled;

        public async Task<int> RunAsync(PublishInput input, CancellationToken stop)
        {
            var joined = await node.JoinIfMayAsync(topic, terminal, stop);

            // A retry gets the receipts of the first publish. Only their position shows that.
            _positionBefore = !terms.IsOneRequest || terminal.IsJson
                ? 0
                : await node.PositionIfMayAsync(topic, stop);
            if (input.IsTyped && !terminal.IsJson)
            {
                terminal.Note("reading standard input; end it with "
                    + (OperatingSystem.IsWindows() ? "Ctrl+Z and Enter" : "Ctrl+D"));
            }

            try
            {
                using var lines = new LinePublisher(
                    node, topic, terms, input.Headers, joined.PayloadBytesMax, Acknowledged, time)
                {
                    Encoding = input.Encoding,
                    Warn = terminal.Warn,
                };
                await (input.Messages.Length > 0
                        ? lines.RunAsync(input.Messages.Select(Encoding.UTF8.GetBytes), stop)
                    : input.IsWhole ? PublishWholeAsync(input, lines, joined.PayloadBytesMax, stop)
                    : lines.RunAsync(input.Stream, stop));
                Summarize(true);
                return ExitCode.Done;
            }
            catch (CommandException e)
            {
                if (e.Code != Terminal.Unwritable)
                {
                    Print((e as AcksMissingException)?.Receipts ?? []);
                    Summarize(false);
                }

                // "Published here … 0 payloads were acknowledged" would contradict itself.
                var soFar = e is AcksMissingException && _payloads == 0
                    ? ""
                    : $" {SoFar(e.ExitCode == ExitCode.Unreachable)}";
                throw new CommandException(e.ExitCode, e.Code, e.Message + soFar);
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                Summarize(false);
                throw CommandException.Failed("interrupted", $"Interrupted. {SoFar(true)}");
            }
        }

        private async Task PublishWholeAsync(
            PublishInput input, LinePublisher batch, int bytesMax, CancellationToken stop)
        {
            using var content = new MemoryStream();
            var chunk = new byte[64 * 1024];
            for (int read; (read = await input.Stream.ReadAsync(chunk, stop).AsTask()
                .WaitAsync(stop)) > 0;)
            {
                content.Write(chunk, 0, read);
                if (content.Length > bytesMax)
                {
                    throw CommandException.Failed("payload-too-large",
                        $"The input has more than {bytesMax} bytes, the node's limit for a "
                        + "message (sizes.payload-bytes-max). Publish its hash instead.");
                }
            }

            // A plain body is smaller than a batch, but its only header is its content type, and
            // the API would split it into messages if that were the type of a batch.
            var type = input.Headers.GetValueOrDefault(PublishInputOptions.ContentType);
            if (input.Headers.Count > (type is null ? 0 : 1)
                || type?.StartsWith(ApiNames.BatchType, StringComparison.OrdinalIgnoreCase) == true)
            {
                await batch.RunAsync([content.ToArray()], stop);
                return;
            }

            Acknowledged(await node.PublishAsync(topic, content.ToArray(), type, terms, stop));
        }

        private void Acknowledged(ReceiptsShape receipts)
        {
            _payloads += receipts.Receipts.Length;
            _entries += receipts.Receipts.DistinctBy(receipt => receipt.Entry).Count();
            _holders = receipts.Receipts is [.., { Holders: { } holders }] ? holders : [];
            _entry = receipts.Receipts is [.., var last] ? last.Entry : _entry;
            _repeated += receipts.Receipts
                .Count(receipt => receipt.Position > 0 && receipt.Position <= _positionBefore);
            _scheduled ??= Array.Find(receipts.Receipts, receipt => receipt.DueAt is not null);
            Print(receipts.Receipts);
            var elapsed = time.GetElapsedTime(_started);
            if (elapsed - _told >= ProgressInterval)
            {
                _told = elapsed;
                Progress(elapsed);
            }
        }

        private void Print(ReceiptShape[] receipts)
        {
            foreach (var receipt in terminal.IsJson ? receipts : [])
            {
                terminal.Print(ApiJson.Text(receipt));
            }
        }

        private void Progress(TimeSpan elapsed)
        {
            var line = $"{Plural.Messages(_payloads)}, {_payloads / elapsed.TotalSeconds:F0}/s";
            if (Terminal.IsLive)
            {
                _isLive = true;
                terminal.Live(line);
            }
            else
            {
                terminal.Note(line);
            }
        }

        private void Summarize(bool isComplete)
        {
            if (_isLive)
            {
                terminal.EndLive();
            }

            var seconds = Math.Round(time.GetElapsedTime(_started).TotalSeconds, 3);
            if (terminal.IsJson)
            {
                terminal.Print(CommandJson.Text(new PublishSummary(
                    "published", topic, _payloads, _entries, seconds, isComplete)));
            }
            else if (isComplete && _scheduled is { DueAt: { } due })
            {
                terminal.Print(
                    $"scheduled {Plural.Messages(_payloads - _repeated)} for {Terminal.Time(due)}"
                    + (_payloads == 1 ? $"; id {_scheduled.MessageId}" : "") + DescribeHolders());
            }
            else if (isComplete)
            {
                var what = $"{Plural.Messages(_payloads)} in {Plural.Entries(_entries)}";
                terminal.Print(
                    (_repeated == 0 ? $"published {what}, {seconds:F3} s"
                        : _repeated == _payloads
                        ? $"nothing was written: this {terms.RetryName} already published {what}"
                        : $"published {Plural.Messages(_payloads - _repeated)}, {seconds:F3} s; "
                            + $"this {terms.RetryName} already published {_repeated} more")
                    + (_entries == 1 ? $"; entry {_entry}" : "")
                    + DescribeHolders());
            }
        }

        private string DescribeHolders() =>
            _holders.Length == 0 ? "" : $"; also stored on {string.Join(", ", _holders)}";

        private string SoFar(bool isUndecided) =>
            $"Before that, the node acknowledged {Plural.Messages(_payloads)}"
            + (isUndecided
                ? ". The request in progress may also have been published."
                : ".");
    }
}
