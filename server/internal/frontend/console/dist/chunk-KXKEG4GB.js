import{a as o,b as r,c as m}from"./chunk-VPNGC7YY.js";import"./app.js";export{r as Unbound,m as UnboundPage,o as unboundText};
