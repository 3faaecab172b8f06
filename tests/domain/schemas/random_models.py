"""Random Pydantic models, edits to them, and their payloads. Nothing here uses Relay's code.

A `Shape` is the plan of a type. Pydantic writes its schema, and `payloads` lists values that it accepts.
"""

from dataclasses import dataclass, field
from datetime import date, datetime
from functools import reduce
from operator import or_
from typing import Annotated, Literal
from uuid import UUID

from pydantic import ConfigDict, Field, create_model

SCALARS = {
    "str": (str, "text"),
    "int": (int, 7),
    "float": (float, 1.5),
    "bool": (bool, True),
    "date": (date, "2025-01-02"),
    "datetime": (datetime, "2025-01-02T03:04:05Z"),
    "uuid": (UUID, "00000000-0000-4000-8000-000000000000"),
}


@dataclass
class Shape:
    """`members` has a container's types, and `name` is the field that holds this one, if any."""

    kind: str
    members: list = field(default_factory=list)
    values: list = field(default_factory=list)
    name: str = ""
    is_required: bool = True
    title: str = ""
    description: str = "A value."
    max_length: int = 50
    is_closed: bool = False


def unique(random, prefix):
    return f"{prefix}{random.getrandbits(32)}"


def random_shape(random, depth):
    containers = ["list", "map", "tuple", "nullable", "union", "tagged", "model"] if depth else []
    kind = random.choice(["scalar", "scalar", "enum", *containers])
    if kind == "scalar":
        return Shape(random.choice(list(SCALARS)))
    if kind == "enum":
        return Shape(kind, values=["a", "b", "c"][: random.randint(1, 3)])
    if kind == "model":
        return random_model(random, depth - 1)
    if kind == "tagged":
        members = [random_model(random, depth - 1) for _ in range(2)]
        for member, tag in zip(members, ("card", "bank"), strict=True):
            member.members.append(Shape("tag", values=[tag], name="kind"))
        return Shape(kind, members)
    count = 2 if kind in ("tuple", "union") else 1
    return Shape(kind, [random_shape(random, depth - 1) for _ in range(count)])


def random_model(random, depth):
    """Return a model. Models share field names, as the members of real unions do."""
    fields = []
    for name in random.sample(["id", "total", "note", "lines"], random.randint(1, 3)):
        shape = random_shape(random, depth)
        shape.name, shape.is_required = name, random.random() < 0.7
        fields.append(shape)
    return Shape("model", fields, title=unique(random, "Model"), is_closed=random.random() < 0.3)


def annotation(shape):
    inner = [annotation(member) for member in shape.members]
    match shape.kind:
        case "str":
            return Annotated[str, Field(max_length=shape.max_length)]
        case "enum" | "tag":
            return Literal[tuple(shape.values)]
        case "list":
            return Annotated[list[inner[0]], Field(max_length=shape.max_length)]
        case "map":
            return dict[str, inner[0]]
        case "tuple":
            return tuple[tuple(inner)]
        case "nullable":
            return inner[0] | None
        case "union":
            return reduce(or_, inner)
        case "tagged":
            return Annotated[reduce(or_, inner), Field(discriminator="kind")]
        case "model":
            return model_class(shape, inner)
    return SCALARS[shape.kind][0]


def model_class(shape, field_types):
    fields = {}
    for member, member_type in zip(shape.members, field_types, strict=True):
        default = {} if member.is_required else {"default_factory": list}
        fields[member.name] = (member_type, Field(description=member.description, **default))
    config = ConfigDict(extra="forbid" if shape.is_closed else "ignore", defer_build=True)
    return create_model(shape.title, __config__=config, __doc__=shape.description, **fields)


def schema_of(model):
    return annotation(model).model_json_schema()


def payloads(shape):
    """List values that together take every choice at least once."""
    inner = [payloads(member) for member in shape.members]
    match shape.kind:
        case "enum" | "tag":
            return shape.values
        case "list":
            return [[value] for value in inner[0]]
        case "map":
            return [{"key": value} for value in inner[0]]
        case "nullable":
            return [*inner[0], None]
        case "union" | "tagged":
            return [value for values in inner for value in values]
        case "tuple":
            return [[first, inner[1][0]] for first in inner[0]] + [[inner[0][0], second] for second in inner[1]]
        case "model":
            whole = {member.name: values[0] for member, values in zip(shape.members, inner, strict=True)}
            found = [whole]
            for member, values in zip(shape.members, inner, strict=True):
                found += [whole | {member.name: value} for value in values[1:]]
                if not member.is_required:
                    found.append({name: value for name, value in whole.items() if name != member.name})
            return found
    return [SCALARS[shape.kind][1]]


def walk(shape):
    yield shape
    for member in shape.members:
        yield from walk(member)


def edit_harmlessly(random, model):
    """Reword, rename and reorder everything, change the limits, and add fields."""
    for shape in list(walk(model)):
        shape.description = unique(random, "Reworded ")
        shape.max_length = random.randint(20, 90)
        random.shuffle(shape.values)
        if shape.kind != "tuple":
            random.shuffle(shape.members)
        if shape.kind == "model" and random.random() < 0.5:
            shape.title = unique(random, "Renamed")
        if shape.kind == "model" and random.random() < 0.5:
            shape.members.append(Shape("int", name=unique(random, "added"), is_required=random.random() < 0.5))


def edit_at_random(random, model):
    """Make one edit that may break a receiver. Return the name of the top-level field that it is in."""
    top = random.choice(model.members)
    places = [(model, top)] + [(parent, member) for parent in walk(top) for member in parent.members]
    parent, shape = random.choice([place for place in places if place[0].kind != "tagged"])
    edits = ["new value"] if shape.kind == "tag" else ["replace", "widen"]
    if shape.kind != "tag" and parent.kind == "model":
        edits += ["remove", "optional"]
    if shape.kind == "enum":
        edits.append("new value")
    position = next(index for index, member in enumerate(parent.members) if member is shape)
    place = {"name": shape.name, "is_required": shape.is_required}
    match random.choice(edits):
        case "new value":
            shape.values.append("new")
        case "remove":
            del parent.members[position]
        case "optional":
            shape.is_required = False
        case "replace":
            parent.members[position] = Shape("union", [random_shape(random, 1)], **place)
        case "widen":
            parent.members[position] = Shape("union", [shape, random_shape(random, 1)], **place)
    return top.name
