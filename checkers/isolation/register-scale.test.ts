import { sweep } from "../../tests/sweep.ts";
import { describeScale } from "./register-scale.fixture.ts";

describeScale(sweep(200, 400), sweep(4, 8));
