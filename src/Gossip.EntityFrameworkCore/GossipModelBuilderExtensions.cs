using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata.Builders;

namespace Gossip.EntityFrameworkCore;

/// <summary>Adds the tables of the outbox and the inbox to a model.</summary>
public static class GossipModelBuilderExtensions
{
    /// <summary>Holds the longest reference to a topic, and fits into an index.</summary>
    private const int TopicLengthMax = 300;

    /// <summary>
    /// Adds three tables, which your next migration creates. Call it in <c>OnModelCreating</c>. It
    /// needs no services, so it also works at design time.
    /// </summary>
    /// <param name="model">The model of your context.</param>
    /// <param name="prefix">Begins the names Outbox, OutboxTopics and Inbox.</param>
    /// <param name="schema">The schema of the tables, or null for that of the model.</param>
    public static ModelBuilder AddGossipTables(
        this ModelBuilder model, string prefix = "Gossip", string? schema = null)
    {
        var messages = AddTable<OutboxMessage>("Outbox");
        messages.Property(row => row.Id).ValueGeneratedOnAdd();
        messages.Property(row => row.Topic).HasMaxLength(TopicLengthMax);
        messages.Property(row => row.MessageId).HasMaxLength(256);
        RemoveLimit(messages.Property(row => row.Headers));
        RemoveLimit(messages.Property(row => row.Data));
        RemoveLimit(messages.Property(row => row.LastError));
        messages.HasIndex(row => new { row.Topic, row.NotBefore, row.Id });
        messages.HasIndex(row => new { row.Topic, row.Failures });

        var topics = AddTable<OutboxTopic>("OutboxTopics");
        topics.HasKey(row => row.Topic);
        topics.Property(row => row.Topic).HasMaxLength(TopicLengthMax);
        topics.Property(row => row.Owner).HasMaxLength(100);
        RemoveLimit(topics.Property(row => row.OrderToken));

        var inbox = AddTable<InboxRecord>("Inbox");
        inbox.HasKey(row => new { row.Consumer, row.IdempotencyKey });
        inbox.Property(row => row.Consumer).HasMaxLength(InboxRecord.LengthMax);
        inbox.Property(row => row.IdempotencyKey).HasMaxLength(InboxRecord.LengthMax);
        inbox.HasIndex(row => row.HandledAt);
        return model;

        // The application may have set a length for all of its columns.
        void RemoveLimit(PropertyBuilder column) =>
            column.Metadata.SetMaxLength(Providers.UnlimitedLengthIn(model));

        EntityTypeBuilder<T> AddTable<T>(string name)
            where T : class => model.Entity<T>().ToTable(prefix + name, schema);
    }
}
