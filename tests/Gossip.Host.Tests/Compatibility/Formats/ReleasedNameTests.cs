using System.Collections.Immutable;
using System.Reflection;
using System.Text;
using System.Text.RegularExpressions;
using Gossip.Actors;
using Gossip.Actors.Features.Delayed.Recurring;
using Gossip.Actors.Features.Entities.Running;
using Gossip.Actors.Features.Requests;
using Gossip.Actors.Features.SharedDatabase.Postgres;
using Gossip.Actors.Features.SharedDatabase.Registry;
using Gossip.Actors.Features.SharedDatabase.Rules;
using Gossip.Actors.Features.SharedDatabase.Tunnels;
using Gossip.Actors.Features.Withdrawals;
using Gossip.Actors.Node.Frame.Facts;
using Gossip.Actors.Node.Peers;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Safety;
using Gossip.Actors.Storage;
using Gossip.Actors.Storage.Postgres;
using Gossip.Actors.Storage.Shared;
using Gossip.Mqtt.Administration;
using Gossip.Mqtt.Delivery;
using Gossip.Mqtt.Upkeep;
using Gossip.Tests.Releases;
using Proto = Gossip.Actors.Protocol.Wire.Proto;

namespace Gossip.Host.Tests.Compatibility.Formats;

/// <summary>
/// Pins the field numbers, names and small records that only an accident or a rare setting puts
/// into a store or on the wire, so that the stores of the releases do not contain them.
/// </summary>
public sealed partial class ReleasedNameTests
{
    private const BindingFlags Constants =
        BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic;

    private static readonly Did Owner =
        Did.Parse("did:key:zDnaerDaTF5BXEavCrfRZEk316dpbLsfPDZ3WJ5hRTPFU2169");

    [Fact]
    public void Protobuf_fields_keep_their_numbers_and_types()
    {
        var fields =
            from outer in Proto.GossipReflection.Descriptor.MessageTypes
            from message in outer.NestedTypes.Prepend(outer)
            from each in message.Fields.InFieldNumberOrder()
            let count = each.IsRepeated ? "repeated" : "single"
            select $"{each.FullName} = {each.FieldNumber}, {count} {each.FieldType}";

        ReleasedItems.AssertNoneIsMissing("protobuf", fields, ReleaseLists.LastRelease);
    }

    [Fact]
    public void Headers_keys_and_hidden_subscriptions_keep_their_names()
    {
        var names =
            from assembly in new[] { typeof(GossipNode).Assembly, typeof(SharedGap).Assembly }
            from type in assembly.GetTypes()
            from constant in type.GetFields(Constants)
            where constant.IsLiteral
            let name = constant.GetRawConstantValue() as string
            where name is not null && StoredName().IsMatch(name)
            select name.Replace("\t", @"\t", StringComparison.Ordinal);

        ReleasedItems.AssertNoneIsMissing("stored-names", names, ReleaseLists.LastRelease);
    }

    [Fact]
    public async Task The_records_of_a_recovery_are_written_as_before()
    {
        var (first, second) = (CreateTopic("first"), CreateTopic("second"));
        var gap = new SharedGap("from", "to", "a b/#") { Reset = "reset", BackTo = "back" };
        var original = new MessageReference(new(Hash.Of("entry")), 3);
        var copy = WithdrawnCopy.Of(new Payload("data"u8.ToArray()), original, first.Id);
        await using var store = new MemoryStore();
        await store.JoinAsync(first, null, default);
        await new WithdrawalMarks(store, first.Id)
            .AddAsync(new(Owner, 7, InvitationId.None), IntervalSet.UpTo(5), default);
        var mark = Assert.Single(await store.ReadersAsync(first.Id, default));
        string[] records =
        [
            $"shared gap: {Encoding.UTF8.GetString(gap.Encode().Span)}",
            $"returned topic: {TopicAliases.ForReturned(first, second).Name.Value}",
            $"replaced topic: {TopicAliases.ForReplaced(second, first).Name.Value}",
            $"withdrawal mark: {mark.Name.TrimStart()} at {mark.Position}",
            .. copy.Headers.Select(header => $"withdrawn copy: {header.Key} = {header.Value}"),
        ];

        ReleasedItems.AssertNoneIsMissing("recovery", records, ReleaseLists.LastRelease);
    }

    /// <summary>Instances of several releases must agree on these while they run together.
    /// </summary>
    [Fact]
    public void The_names_that_instances_share_are_written_as_before()
    {
        var recurrence = Recurrence.Create("nightly", "@daily", "jobs", _ => "text", null);
        var occurrence = recurrence.CreateMessage(2_208_988_800_000);
        string[] names =
        [
            $"schema of seats: {SeatSchema.Name}",
            $"lock class of seats: {SeatSchema.LockClass}",
            $"error of a lost seat: {SeatSchema.SeatLost}",
            $"error of a changed session: {SeatSchema.SessionChanged}",
            $"connection of an instance: {SeatedDatabase.SessionNameOf(-2)}",
            $"channel of a link: {PostgresPacketChannel.NameOf(-2, [1, 2, 3])}",
            $"address of a link: {TunnelAddress.Of(-2)}",
            $"escaped text: {Uri.EscapeDataString(PostgresText.Escape("a\0b\uffffc"))}",
            .. ListNotes().Select(note => $"note of an application: {note}"),
            $"occurrence: id {occurrence.MessageId}, partition key {occurrence.PartitionKey}",
            $"page of MQTT clients: {new PageCursor(300, new("plant/1", "meter/2"))}",
            .. ListConstants(typeof(RequestChannel), "InstanceHeader"),
            .. ListConstants(typeof(EntityPayload), "KeyedById"),
            .. ListConstants(typeof(SharedStore), "MarkKey"),
            .. ListConstants(typeof(OutsideContacts), "Disk", "Service"),
            .. ListConstants(typeof(StoredClockDoubt), "FileName"),
            .. ListConstants(
                typeof(SharedRelay), "WorkerSuffix", "Handled", "Returned", "Unreadable",
                "Unreachable"),
        ];

        ReleasedItems.AssertNoneIsMissing("shared-names", names, ReleaseLists.LastRelease);
    }

    private static ImmutableArray<string> ListNotes()
    {
        HashSet<string> seen =
        [
            OutsideContacts.Watch,
            OutsideContacts.NameAnswer("192.0.2.1:7700", peer: null),
            OutsideContacts.NameTopic(CreateTopic("first").Id),
        ];
        return new OutsideContacts([], new()).Plan(seen, today: 25_567).Added;
    }

    /// <summary>Lists only the values, so that a constant can be renamed.</summary>
    private static IEnumerable<string> ListConstants(Type type, params string[] names) =>
        names.Select(name => $"constant: {type.GetField(name, Constants)!.GetRawConstantValue()}");

    private static TopicRef CreateTopic(string label) =>
        new(new(Hash.Of(label)), TopicName.Of(label, Owner));

    [GeneratedRegex(@"^(\t|gossip[-/]|mqtt-)\S+$|^[a-z]+/$")]
    private static partial Regex StoredName();
}
