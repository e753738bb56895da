using System.Text;
using System.Text.Json.Serialization;
using Gossip.Actors;

namespace Gossip.Tests.Library;

/// <summary>No member of a typed message is lost without an error or a warning.</summary>
[Row("F8")]
public sealed class DerivedMessageTests
{
    private readonly MessageTypes _types = new();
    private readonly List<string> _warnings = [];

    public DerivedMessageTests() =>
        _types.Json.LeftOut = (type, members) => _warnings.Add($"{type}: {members}");

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_message_is_written_under_its_runtime_type(bool isBaseRegistered)
    {
        _types.Add<Placed>("placed");
        if (isBaseRegistered)
        {
            _types.Add<OrderEvent>("event");
        }

        Assert.Equal(new Placed("1", 7), _types.Read(_types.Write<OrderEvent>(new Placed("1", 7))));
        Assert.Empty(_warnings);
    }

    [Fact]
    public void A_message_that_no_reader_could_read_is_refused()
    {
        _types.Add<OrderEvent>("event");
        var refusal = Assert.Throws<GossipException>(
            () => _types.Write<OrderEvent>(new Placed("1", 7)));
        Assert.Equal("message-type-unknown", refusal.Code);
        Assert.Contains("Add<Placed>", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_concrete_base_type_keeps_its_name_and_the_derived_members()
    {
        var payload = _types.Add<Payment>("payment").Write<Payment>(new CardPayment(5, "visa"));
        Assert.Equal("""{"Card":"visa","Amount":5}""", Encoding.UTF8.GetString(payload.Data.Span));
        Assert.Equal(new Payment(5), _types.Read(payload));
    }

    [Fact]
    public void A_base_type_that_lists_its_derived_types_keeps_its_name()
    {
        var payload = _types.Add<Shape>("shape").Add<Circle>("circle").Write<Shape>(new Circle(2));
        Assert.Equal("application/json; type=shape", Assert.Single(payload.Headers).Value);
        Assert.Equal(new Circle(2), _types.Read(payload));
        Assert.Empty(_warnings);
    }

    [Fact]
    public void Fields_and_nested_derived_members_that_are_left_out_are_reported_once()
    {
        _types.Add<Invoice>("invoice").Add<(int, int)>("pair");
        _types.Write(new Invoice([new Payment(1)]));
        Assert.Empty(_warnings);
        for (var i = 0; i < 2; i++)
        {
            _types.Write(new Invoice([new CardPayment(5, "visa")]));
            _types.Write((1, 2));
        }

        Assert.Equal(["CardPayment: Card", "ValueTuple`2: Item1, Item2"], _warnings);
    }

    [Fact]
    public void A_stored_property_without_a_setter_is_reported_but_a_computed_one_is_not()
    {
        _types.Add<Invoice>("invoice").Write(new Invoice([new Voucher("x")]));
        Assert.Equal(["Voucher: Code"], _warnings);
    }

    private sealed record Voucher(string Code) : Payment(0)
    {
        public string Code { get; } = Code;

        public int Length => Code.Length;
    }

    private abstract record OrderEvent(string Id);

    private sealed record Placed(string Id, int Count) : OrderEvent(Id);

    private record Payment(int Amount);

    private sealed record CardPayment(int Amount, string Card) : Payment(Amount);

    private sealed record Invoice(Payment[] Payments);

    [JsonDerivedType(typeof(Circle), "circle")]
    private abstract record Shape;

    private sealed record Circle(int Radius) : Shape;
}
