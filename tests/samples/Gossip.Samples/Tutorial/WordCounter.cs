using System.Text;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Tutorial;

public sealed class WordCounter : TopicActor
{
    private int _words;

    // The node saves this state in snapshots and restores it after a restart.
    public WordCounter() => State(() => _words, words => _words = words);

    protected override Task OnEntryAsync(DeliveredEntry entry, CancellationToken stop)
    {
        foreach (var message in entry.Payloads)
        {
            var text = Encoding.UTF8.GetString(message.Data.Span);
            _words += text.Split(' ', StringSplitOptions.RemoveEmptyEntries).Length;
            var total = Encoding.UTF8.GetBytes($"{_words} words");
            Publish(new TopicName("counts"), new Payload(total));
        }

        return Task.CompletedTask;
    }
}
