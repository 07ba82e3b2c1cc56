import{a as o,b as r,c as m}from"./chunk-2BX44GNZ.js";import"./app.js";export{r as Unbound,m as UnboundPage,o as unboundText};
